"""Checks, and waiting for them to hold."""
import time
from collections.abc import Callable
from typing import TypeVar

PATIENCE_SECONDS = 900
REPORT_SECONDS = 90
POLL_SECONDS = 5  # every poll costs emulated CPU time

T = TypeVar("T")


class Failure(Exception):
    """A check of the scenario does not hold."""


def expect(what: str, actual: object, wanted: object) -> None:
    if actual != wanted:
        raise Failure(f"{what}: got {actual!r}, wanted {wanted!r}")


def require(holds: object, otherwise: str) -> None:
    if not holds:
        raise Failure(otherwise)


def eventually(check: Callable[[], T]) -> T:
    """Calls `check` until it raises no Failure, and returns its result. Raises the last Failure when time is up."""
    deadline = time.monotonic() + PATIENCE_SECONDS
    next_report = time.monotonic() + REPORT_SECONDS
    while True:
        try:
            return check()
        except Failure as failure:
            now = time.monotonic()
            if now > deadline:
                raise
            if now > next_report:
                print(f"        still waiting: {failure}", flush=True)
                next_report = now + REPORT_SECONDS
        time.sleep(POLL_SECONDS)
