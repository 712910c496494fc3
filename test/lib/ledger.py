"""Databases on synchronous volumes, and clients that keep a ledger of the commits that they acknowledged.

The pods use the host's network. A client for each machine writes to it whenever it answers, so a pod that should have been
fenced would be written to. Each commit takes the next row number, so one that was lost or made twice shows as a number
that is acknowledged twice.
"""
import functools
import importlib
import os
import secrets
import socket
import struct
import threading
import time
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from . import _load, postgres
from .server import IMAGES

if TYPE_CHECKING:
    from .topologies import Machine

SQLITE_IMAGE = "skerry.local/sqlite:3"
STATEFUL_SETS = "/apis/apps/v1/namespaces/default/statefulsets"


class QueryError(Exception):
    """The database answered with an error."""


@functools.cache
def image_dir() -> str:
    """A directory for --images-dir with the images of both databases."""
    directory = postgres.image_dir()
    make_images = _load("tools/make_images.py")
    images = importlib.import_module("e2e.api.operator.images")
    root = os.path.realpath(os.path.dirname(IMAGES) + "/sqlite")
    shell = root + "/usr/bin/sqlite3"
    layers = [make_images.base_layer(), images.layer({"/bin/sqlite3": shell} | images.libraries([shell], root))]
    make_images.docker_archive(directory + "/sqlite.tar", SQLITE_IMAGE, layers, make_images.config(layers, {"Env": ["PATH=/bin"]}, "sqlite"))
    return directory


class Connection:
    def __init__(self, host: str, port: int) -> None:
        self.socket = socket.create_connection((host, port), timeout=0.5)
        self.socket.settimeout(5)
        self.stream = self.socket.makefile("rb")

    def query(self, text: str) -> list[str]:
        """The first column of each row."""
        raise NotImplementedError

    def close(self) -> None:
        self.stream.close()
        self.socket.close()


class PostgresConnection(Connection):
    def __init__(self, host: str) -> None:
        super().__init__(host, postgres.PORT)
        start = struct.pack("!I", 3 << 16) + b"user\0postgres\0\0"
        self.socket.sendall(struct.pack("!I", len(start) + 4) + start)
        self._rows()

    def query(self, text: str) -> list[str]:
        self.socket.sendall(b"Q" + struct.pack("!I", len(text) + 5) + text.encode() + b"\0")
        return self._rows()

    def _rows(self) -> list[str]:
        rows = []
        while len(head := self.stream.read(5)) == 5:
            body = self.stream.read(int.from_bytes(head[1:], "big") - 4)
            if head[:1] == b"E":
                raise QueryError(body.replace(b"\0", b" ").decode())
            if head[:1] == b"D":
                rows.append(body[6:].decode())
            if head[:1] == b"Z":
                return rows
        raise ConnectionResetError


class SqliteConnection(Connection):
    PORT = 7000

    def __init__(self, host: str) -> None:
        super().__init__(host, self.PORT)
        self.query("pragma busy_timeout=3000; pragma journal_mode=wal; pragma synchronous=full; pragma wal_autocheckpoint=100")

    def query(self, text: str) -> list[str]:
        self.socket.sendall(f"{text};\n.print END\n".encode())
        rows = []
        while (line := self.stream.readline().decode()) != "END\n":
            if not line:
                raise ConnectionResetError
            if "error" in line.lower():
                raise QueryError(line)
            rows.append(line.strip())
        return rows


class Ledger:
    """One database, named `kind`, with its claim `self.claim` and its pod `self.pod`."""

    def __init__(self, kind: str, machines: Sequence["Machine"], pause: float = 0.02) -> None:
        self.kind, self.machines, self.pause = kind, machines, pause
        self.claim, self.pod = f"data-{kind}-0", f"{kind}-0"
        self.commits: dict[int, str] = {}
        self.violations: list[str] = []
        self.corruption_reports: list[str] = []
        self.writer: Machine | None = None
        self.last_commit_began = 0.0
        self.longest_gap = 0.0
        self._last_commit_ended = 0.0
        self._lock = threading.Lock()
        self._running = True
        self._threads = [threading.Thread(target=self._write_to, args=(machine,), daemon=True) for machine in machines]
        for thread in self._threads:
            thread.start()

    def stateful_set(self, storage_class: str = "synchronous") -> dict[str, Any]:
        made = postgres.stateful_set(self.kind, storage_class, "512Mi" if self.kind == "postgres" else "64Mi")
        spec = made["spec"]["template"]["spec"]
        spec |= {"hostNetwork": True, "terminationGracePeriodSeconds": 1}
        del spec["containers"][0]["readinessProbe"]
        if self.kind == "sqlite":
            command = ["nc", "-ll", "-p", str(SqliteConnection.PORT), "-e", "sh", "-c", "exec sqlite3 -bail /data/ledger.db 2>&1"]
            spec["containers"][0] |= {"name": "sqlite", "image": SQLITE_IMAGE, "command": command, "ports": []}
        return made

    def connect(self, machine: "Machine") -> Connection:
        return PostgresConnection(machine.host) if self.kind == "postgres" else SqliteConnection(machine.host)

    def take_longest_gap(self) -> float:
        """The longest time between two commits since the last call."""
        with self._lock:
            gap, self.longest_gap = self.longest_gap, 0.0
        return gap

    def forget_read_errors(self) -> bool:
        """Call it after a volume's process was killed. Reads then fail until the pod is killed too, and both databases report
        that as corruption. Returns whether this one did, so that the caller checks its files."""
        sign = "malformed" if self.kind == "sqlite" else "could not read block"
        reports, self.corruption_reports = self.corruption_reports, [report for report in self.corruption_reports if sign not in report]
        return reports != self.corruption_reports

    def stop(self) -> None:
        self._running = False
        for thread in self._threads:
            thread.join()

    def verify(self) -> list[str]:
        """All that is wrong with the database where it was last written to."""
        assert self.writer
        connection = self.connect(self.writer)
        connection.socket.settimeout(120)
        with self._lock:
            expected = dict(self.commits)
        stored = set(connection.query("select id || ' ' || token from ledger"))
        problems = [f"commit {number} is lost" for number, token in expected.items() if f"{number} {token}" not in stored]
        if self.kind == "sqlite":
            problems += [row for row in connection.query("pragma integrity_check") if row != "ok"]
        else:
            connection.query("create extension if not exists amcheck")
            problems += connection.query("select msg from verify_heapam('ledger')")
            connection.query("select bt_index_check('ledger_pkey', true)")
            problems += connection.query("select 'checksum failure' from pg_stat_database where checksum_failures > 0")
        connection.close()
        return self.violations + self.corruption_reports + problems

    def _write_to(self, machine: "Machine") -> None:
        while self._running:
            connection = None
            try:
                connection = self.connect(machine)
                connection.query("create table if not exists ledger(id integer primary key, token text, padding text)")
                while self._running:
                    self._commit(machine, connection)
                    time.sleep(self.pause)
            except QueryError as error:
                if any(sign in str(error) for sign in ("malformed", "not a database", "CXX001", "CXX002")):
                    self.corruption_reports.append(f"{machine.name} reports corruption: {error}")
            except OSError:
                pass  # Usually the database runs on another machine.
            if connection:
                connection.close()
            time.sleep(0.1)

    def _commit(self, machine: "Machine", connection: Connection) -> None:
        token, began = secrets.token_hex(8), time.monotonic()
        rows = connection.query(
            f"begin; update ledger set padding = '{token * 8}' where id = {secrets.randbelow(len(self.commits) + 1)}; "
            f"insert into ledger select coalesce(max(id), 0) + 1, '{token}', '' from ledger returning id; commit")
        with self._lock:
            if self.commits.setdefault(int(rows[0]), token) != token:
                self.violations.append(f"{machine.name} acknowledged commit {rows[0]} a second time")
            now = time.monotonic()
            self.longest_gap = max(self.longest_gap, now - (self._last_commit_ended or now))
            self.writer, self.last_commit_began, self._last_commit_ended = machine, began, now
