#!/usr/bin/env python3
"""check_hardening.py ARCH PROGRAM... LIBRARY...: fails if a release lacks a protection of src/toolchain.mk."""
import re
import subprocess
import sys
from collections.abc import Iterator

# On arm64, GCC writes build attributes instead of a note, and Debian 12's readelf cannot decode those.
CONTROL_FLOW_MARKS = {"amd64": "IBT, SHSTK", "arm64": "-mbranch-protection=standard"}


def readelf(path: str, *flags: str) -> str:
    return subprocess.run(["readelf", "--wide", *flags, path], check=True, capture_output=True, text=True, env={"PATH": "/usr/bin"}).stdout


def missing_in_program(arch: str, path: str) -> Iterator[str]:
    headers = readelf(path, "--file-header", "--program-headers")
    if arch != "armhf" and not re.search(r"Type: +DYN", headers):
        yield "position independence"
    if "INTERP" in headers:
        yield "static linking"
    if "GNU_RELRO" not in headers:
        yield "read-only relocations"
    if "GNU_STACK" not in headers or " RWE " in headers:
        yield "a non-executable stack and data"


def missing_in_library(arch: str, path: str) -> Iterator[str]:
    """Judges by the recorded compiler flags, and by the calls that the macros cause."""
    flags, symbols = readelf(path, "--string-dump=.GCC.command.line"), readelf(path, "--syms")
    yield from (flag for flag in ("-fstack-protector-strong", "-fstack-clash-protection") if flag not in flags)
    if CONTROL_FLOW_MARKS.get(arch, "") not in flags + readelf(path, "--notes"):
        yield "control-flow protection"
    # ISA-L has no call for which the compiler adds a check.
    if not re.search(r"UND __\w+_chk$", symbols, re.M) and not path.endswith("/libisal.a"):
        yield "_FORTIFY_SOURCE"
    if "GNU C++" in flags and "__glibcxx_assert_fail" not in symbols:
        yield "_GLIBCXX_ASSERTIONS"


def main() -> None:
    arch, *paths = sys.argv[1:]
    faults = [f"{path} lacks {protection}" for path in paths
              for protection in (missing_in_library if path.endswith(".a") else missing_in_program)(arch, path)]
    sys.exit("\n".join(faults) or None)


if __name__ == "__main__":
    main()
