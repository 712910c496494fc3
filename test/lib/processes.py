"""Reads /proc for a running process, whose threads may exit at any moment."""
import contextlib
from pathlib import Path


def thread_files(pid: int, name: str) -> list[str]:
    """The contents of /proc/PID/task/*/NAME, without the threads that exit meanwhile. Empty if the process has exited."""
    contents = []
    with contextlib.suppress(FileNotFoundError, ProcessLookupError):
        for thread in list(Path(f"/proc/{pid}/task").iterdir()):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                contents.append((thread / name).read_text())
    return contents


def with_descendants(pid: int) -> list[int]:
    children = [int(child) for listed in thread_files(pid, "children") for child in listed.split()]
    return [pid, *(descendant for child in children for descendant in with_descendants(child))]


def is_traced(pid: int) -> bool:
    """Whether a tracer has attached to all threads."""
    return all("TracerPid:\t0\n" not in status for status in thread_files(pid, "status"))
