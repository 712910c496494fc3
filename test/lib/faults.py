"""Faults of the file system that also affect root."""
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path


@contextmanager
def unreadable(path: Path) -> Iterator[None]:
    """A link to itself takes the place of the file or directory, so reads fail with ELOOP. What replaces the link stays."""
    aside = path.with_name(path.name + ".readable")
    path.rename(aside)
    path.symlink_to(path)
    try:
        yield
    finally:
        if path.is_symlink() and aside.is_dir():
            path.unlink()
        if path.is_symlink() or not path.exists():
            aside.replace(path)
