"""The shop's client. It records sales through one address and keeps a ledger of those that were acknowledged."""
import itertools
import threading
import time

from lib.failover import fetch

TIMEOUT_SECONDS = 2
PAUSE_SECONDS = 0.01


class Till:
    def __init__(self, address: str) -> None:
        self._address = address
        self._ledger: list[tuple[int, float]] = []  # Each sale's number, and when it was acknowledged. It only grows.
        self._stopping = threading.Event()
        self._thread = threading.Thread(target=self._sell, daemon=True)
        self._thread.start()

    def _sell(self) -> None:
        # A sale that failed may still have been committed, so its number is not used again.
        for number in itertools.count(1):
            if fetch(self._address, f"/cgi-bin/sell?{number}", "POST", TIMEOUT_SECONDS) == f"{number}\n":
                self._ledger.append((number, time.monotonic()))
            if self._stopping.wait(PAUSE_SECONDS):
                return

    def stop(self) -> None:
        self._stopping.set()
        self._thread.join()

    def acknowledged(self) -> set[int]:
        return {number for number, _ in self._ledger[:]}

    def sales_since(self, moment: float) -> int:
        return sum(at > moment for _, at in self._ledger[:])

    def gaps_since(self, moment: float) -> list[tuple[float, float]]:
        """The start and length of each interval without an acknowledgement that ends after `moment`, up to now."""
        times = [at for _, at in self._ledger[:]] + [time.monotonic()]
        return [(start, end - start) for start, end in itertools.pairwise(times) if end > moment]
