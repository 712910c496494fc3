"""Runs the sequences of consecutive seeds, each once and in its own process: `python3 -m sequences.campaign LOGS SEED COUNT JOBS`."""
import re
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from sequences.generator import generate


def passes(seed: int, logs: Path) -> bool:
    text, log = str(generate(seed)), logs / f"{seed}.log"
    with log.open("w") as output:
        code = subprocess.call(["timeout", "--foreground", "1200", sys.executable, "-m", "sequences.driver", text], stdout=output, stderr=subprocess.STDOUT)
    cause = re.search("  FAIL  (.*)", log.read_text(errors="replace"))
    print(f"FAIL  SEED={seed}  {text}\n      {cause[1] if cause else f'exit code {code}'} ({log})" if code else f"ok    SEED={seed}  {text}", flush=True)
    return code == 0


def main() -> int:
    logs, (first, count, jobs) = Path(sys.argv[1]), map(int, sys.argv[2:])
    logs.mkdir(parents=True, exist_ok=True)
    with ThreadPoolExecutor(jobs) as pool:
        passed = sum(pool.map(lambda seed: passes(seed, logs), range(first, first + count)))
    print(f"{passed} passed, {count - passed} failed")
    return int(passed != count)


if __name__ == "__main__":
    sys.exit(main())
