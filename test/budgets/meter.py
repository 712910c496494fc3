"""Instructions and allocations for one request of a path."""
import itertools
import time
from collections.abc import Callable

from .callgrind import CountedProcess
from .comparison import Figures

ROUNDS, WRITES_PER_ROUND, READS_PER_ROUND = 5, 8, 20
# This must exceed every delay with which the server batches work, such as the flight recorder's.
SECONDS_FOR_DEFERRED_WORK = 0.3


class Meter:
    def __init__(self, counted: CountedProcess) -> None:
        self.counted = counted
        self.figures: Figures = {}

    def _settle(self) -> None:
        self.counted.wait_until_asleep()
        time.sleep(SECONDS_FOR_DEFERRED_WORK)
        self.counted.wait_until_asleep()

    def measure(self, name: str, request: Callable[[int], object], writes: bool = True) -> None:
        """Calls request(0), request(1) and so on. The second cheapest round counts, because first uses and periodic timers add work."""
        numbers, rounds = itertools.count(), []
        per_round, wait = (WRITES_PER_ROUND, self._settle) if writes else (READS_PER_ROUND, self.counted.wait_until_asleep)
        self._settle()
        self.counted.take_counts()
        for _ in range(ROUNDS):
            for number in itertools.islice(numbers, per_round):
                request(number)
                wait()
            rounds.append(self.counted.take_counts())
        print(name, "rounds of", per_round, "requests:", ", ".join(f"{r.instructions} ({r.allocations})" for r in rounds), flush=True)
        self.figures[name + "_instructions"] = round(sorted(r.instructions for r in rounds)[1] / per_round)
        self.figures[name + "_allocations"] = sorted(r.allocations for r in rounds)[1] / per_round
