"""Faults of the file system that also affect root. A running process never finds the path absent while one begins or ends."""
import ctypes
import os
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

AT_FDCWD, RENAME_EXCHANGE = -100, 2


def exchange(first: Path, second: Path) -> None:
    if ctypes.CDLL(None, use_errno=True).renameat2(AT_FDCWD, bytes(first), AT_FDCWD, bytes(second), RENAME_EXCHANGE) != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()), str(first))


@contextmanager
def unreadable(path: Path) -> Iterator[None]:
    """A link to itself takes the place of the file or directory, so reads fail with ELOOP. What replaces the link stays."""
    aside = path.with_name(path.name + ".readable")
    aside.symlink_to(path)
    exchange(path, aside)
    try:
        yield
    finally:
        if path.is_symlink():
            exchange(path, aside)
            aside.unlink()
        elif not path.exists():
            aside.replace(path)


def replace_with_directory(file: Path) -> None:
    """Reads fail with EISDIR, and unlike a link, the directory cannot be replaced by writing the file again."""
    directory = file.parent.with_name(file.name + ".directory")
    directory.mkdir()
    exchange(file, directory)
    directory.unlink()
