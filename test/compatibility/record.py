#!/usr/bin/env python3
"""Writes files of data/ with the executables of the commits that they are named after. Needs root.

usage: record.py [FILE...]      by default, all of them
"""
import os
import sys
from collections.abc import Callable
from functools import partial
from pathlib import Path

from compatibility import archives, interface, volumes
from compatibility.build_commit import build
from compatibility.machines import start_hub
from lib import Lan, done, own_mounts

DATA = Path(__file__).resolve().parent / "data"


def write_interface(lan: Lan, executable: str, path: Path) -> None:
    recorded = interface.record_commands(executable)
    recorded |= interface.api(archives.machine_at_first_address(lan).run("server", executable=executable))
    if "skerry hub" in recorded:
        recorded |= interface.hub_api(start_hub(lan, executable, interface.NO_REPOSITORY))
    interface.save(recorded, path)


WRITERS: dict[str, Callable[[Lan, str, Path], None]] = {
    "080fdb8-interface.json": write_interface,
    # These two commits store CRDs, but do not serve their resources.
    "080fdb8-store.tar.xz": partial(archives.write_store, custom_resources=False),
    "ac1e7e1f-store.tar.xz": partial(archives.write_store, crash=True, custom_resources=False),
    "21837d73-store.tar.xz": partial(archives.write_store, flags=["--secrets-encryption"]),
    "31cf7654-interface.json": write_interface,
    "31cf7654-raft.tar.xz": archives.write_raft_log,
    "31cf7654-snapshot.tar.xz": partial(archives.write_snapshot, flags=["--secrets-encryption"]),
    "31cf7654-backup.tar.xz": archives.write_backup,
    "7a9bd3d9-interface.json": write_interface,
    "7a9bd3d9-store.tar.xz": partial(archives.write_store, crash=True),
    "7a9bd3d9-history.tar.xz": archives.write_history,
    "7a9bd3d9-incremental.tar.xz": archives.write_incremental_backup,
    "7a9bd3d9-volumes.tar.xz": volumes.write_volumes,
}


def main(names: list[str]) -> None:
    if set(names) - set(WRITERS):
        sys.exit(f"{__doc__}\nFILE is one of: {' '.join(WRITERS)}")
    # Builds may download, so they run before this process enters its own network namespace.
    executables = {name: str(build(name.split("-")[0])) for name in names}
    own_mounts()
    lan = Lan()
    for name in names:
        WRITERS[name](lan, executables[name], DATA / name)
        print(f"wrote {os.path.relpath(DATA / name)}")
    done()


if __name__ == "__main__":
    main(sys.argv[1:] or list(WRITERS))
