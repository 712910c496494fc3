"""What a test does differently when the executable is built with a sanitizer."""
import os

from .server import SANITIZED, check
from .skips import skip_check

# TSan starts a thread in each child of fork(), and only a process with one thread may enter a user namespace.
HAS_SANITIZER_THREAD = os.environ.get("SANITIZER") == "tsan"


def check_memory(holds: object, text: str) -> None:
    """A check of how much memory Skerry uses."""
    if SANITIZED:
        skip_check("a sanitizer changes how much memory is used")
    else:
        check(holds, text)
