"""What a test does differently when the executable is built with a sanitizer."""
from .server import SANITIZED, check
from .skips import skip_check


def check_memory(holds: object, text: str) -> None:
    """A check of how much memory Skerry uses."""
    if SANITIZED:
        skip_check("a sanitizer changes how much memory is used")
    else:
        check(holds, text)
