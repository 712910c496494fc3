"""The executable under test: which build it is, and its symbols."""
import platform
import re
from pathlib import Path

from lib import SKERRY, sh

WITH_SYMBOLS = Path(SKERRY + ".full").resolve()


def build_name() -> str:
    """Architecture, variant and compiler, such as "x86_64 release GCC 16.2.0"."""
    if not WITH_SYMBOLS.exists():
        return "an executable without skerry.full"
    versions = sorted(set(re.findall(r"GCC: \(.*\) ([\d.]+)", sh("readelf", "-p", ".comment", str(WITH_SYMBOLS)).stdout)))
    return f"{platform.machine()} {WITH_SYMBOLS.parent.name} GCC {' and '.join(versions)}"


def address_of(symbol: str) -> int:
    found = re.search(rf"^([0-9a-f]+) \w {re.escape(symbol)}$", sh("nm", "--no-sort", str(WITH_SYMBOLS)).stdout, re.M)
    if not found:
        raise LookupError(f"{WITH_SYMBOLS} has no symbol {symbol}")
    return int(found[1], 16)
