#!/usr/bin/env python3
"""Stores, a Raft log, a snapshot, backups and a history that earlier commits wrote open with all their contents (data/README.md)."""
from pathlib import Path

from compatibility import archives
from lib import Lan, done

DATA = Path(__file__).with_name("data")

lan = Lan()
archives.check_store(lan, DATA / "080fdb8-store.tar.xz", expected_format=1)
archives.check_store(lan, DATA / "ac1e7e1f-store.tar.xz", expected_format=2)
archives.check_store(lan, DATA / "21837d73-store.tar.xz", expected_format=3)
archives.check_store(lan, DATA / "31cf7654-raft.tar.xz", expected_format=2)
archives.check_snapshot(lan, DATA / "31cf7654-snapshot.tar.xz")
archives.check_backup(lan, DATA / "31cf7654-backup.tar.xz")
archives.check_store(lan, DATA / "7a9bd3d9-store.tar.xz", expected_format=2)
archives.check_history(lan, DATA / "7a9bd3d9-history.tar.xz")
archives.check_incremental_backup(lan, DATA / "7a9bd3d9-incremental.tar.xz")
done()
