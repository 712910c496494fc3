"""One running test program, with its own mounts, log and directory for sanitizer reports."""
import contextlib
import os
import signal
import subprocess
import sys
import time
from functools import cache
from pathlib import Path

from .host_state import HostState
from .results import DOCTEST_TOTALS, Result, judge

TESTS = Path(__file__).resolve().parent.parent
SECONDS_TO_CLEAN_UP = 20


def name_of(path: str) -> str:
    return path.removeprefix("test/") if path.startswith("test/") else os.path.basename(path)


def runs_alone(path: str) -> bool:
    try:
        with open(path, "rb") as file:
            return b"\n# Runs alone: " in file.read(4096)
    except OSError:
        return False  # starting it reports the error


@cache
def own_mounts() -> list[str]:
    """Mounts and names of network namespaces are private to each program, and end with it. That takes root."""
    prefix = ["unshare", "--mount", "sh", "-ec", 'mkdir -p /run/netns; mount -t tmpfs tmpfs /run/netns; mount --make-rshared /; exec "$@"', "sh"]
    return prefix if subprocess.run([*prefix, "true"], capture_output=True, check=False).returncode == 0 else []


def environment(reports: Path) -> dict[str, str]:
    variables = {**os.environ, "TZ": "Asia/Kathmandu"}  # Most hosts are not in UTC.
    variables["PYTHONPATH"] = ":".join(str(TESTS / directory) for directory in ("", "e2e/security", "e2e/net/network", "e2e/edge"))
    # A version manager's wrapper around python3 takes longer than many scripts do.
    variables["PATH"] = os.path.dirname(sys.executable) + ":" + variables.get("PATH", os.defpath)
    # Tests kill servers and expect commands to fail, so a sanitizer's exit status alone would go unnoticed.
    for name, more in (("ASAN", "handle_abort=1"), ("UBSAN", "print_stacktrace=1"), ("TSAN", f"suppressions='{TESTS}/sanitizers/tsan.supp'")):
        variables[name + "_OPTIONS"] = f"log_path={reports}/report:{more}:{variables.get(name + '_OPTIONS', '')}"
    return variables


class Program:
    def __init__(self, path: str, command: list[str], directory: Path, timeout_seconds: float) -> None:
        self.name = name_of(path)
        self.log = directory / "output"
        self.reports = directory / "sanitizers"
        self.reports.mkdir(parents=True)
        directory.chmod(0o711)
        self.reports.chmod(0o1777)  # parts of Skerry run as other users
        self.started = time.monotonic()
        self.deadline = self.started + timeout_seconds
        self.timed_out = False
        self.status = 0
        self.seconds = self.cpu_seconds = 0.0
        self.host = HostState()
        self.host_changes: list[str] = []
        with open(self.log, "wb") as log:
            self.process = subprocess.Popen([*own_mounts(), "env", *command], stdin=subprocess.DEVNULL, stdout=log, stderr=subprocess.STDOUT,
                                            env=environment(self.reports), start_new_session=True)
        if own_mounts():
            self.host.follow(self.process.pid)

    def ended(self) -> bool:
        """Also ends a program whose time is up: first with SIGTERM, so that it can remove what it started."""
        pid, status, usage = os.wait4(self.process.pid, os.WNOHANG)
        now = time.monotonic()
        if pid:
            self.status = self.process.returncode = os.waitstatus_to_exitcode(status)
            self.seconds, self.cpu_seconds = now - self.started, usage.ru_utime + usage.ru_stime
            with contextlib.suppress(ProcessLookupError):
                os.killpg(pid, signal.SIGKILL)  # whatever it has left running
            self.host_changes = self.host.changes()
        elif now > self.deadline:
            os.killpg(self.process.pid, signal.SIGKILL if self.timed_out else signal.SIGTERM)
            self.timed_out, self.deadline = True, now + SECONDS_TO_CLEAN_UP
        return bool(pid)

    def interrupt(self) -> None:
        self.deadline = 0

    def output(self) -> str:
        return self.log.read_text(errors="replace")

    def result(self, filtered: bool) -> Result:
        result = judge(self.output(), self.status, filtered)
        if self.timed_out:
            result.passed, result.failed = 0, 0
            result.fail("it did not end in time")
        elif self.name.startswith(("test_", "it_")) and not (filtered or result.failed or DOCTEST_TOTALS.search(self.output())):
            result.passed = 0
            result.fail("it ended before doctest's summary")
        if self.host_changes and not result.failed:
            result.fail("it changed the host: " + "; ".join(self.host_changes[:5]))
        if reports := sorted(self.reports.iterdir()):
            result.fail(f"a sanitizer wrote {len(reports)} reports:\n" + "\n".join(r.read_text(errors="replace")[:12000] for r in reports[:3]))
        return result
