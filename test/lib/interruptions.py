"""Interrupts a command at each of its file operations, with strace.

    for run in interrupted_runs(argv, reset, under=data_dir):
        ...  # The command was killed just before run.step. Run it again, and check the result.

strace counts each system call per thread. Where several threads make the same call, the fault hits the first thread that
reaches the count, so the steps of the others are covered only in part.
"""
import hashlib
import re
import signal
import subprocess
import tempfile
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from itertools import groupby
from pathlib import Path

KILL = "signal=KILL"
DISK_FULL = "error=ENOSPC"
IO_ERROR = "error=EIO"

WRITES = ("write", "writev", "pwrite64", "sendfile", "sendfile64", "copy_file_range")
SYNCS = ("fsync", "fdatasync", "syncfs")
FILE_CALLS = (*WRITES, *SYNCS, "open", "openat", "openat2", "rename", "renameat", "renameat2", "link", "linkat", "symlink", "symlinkat",
              "unlink", "unlinkat", "mkdir", "mkdirat", "rmdir", "ftruncate", "fallocate")

_TRACE_LINE = re.compile(r"(\d+) +(\w+)\((.*)")
_TIMEOUT_SECONDS = 300


@dataclass(frozen=True)
class Step:
    """The `count`th system call named `call` of a thread."""
    call: str
    count: int
    arguments: str

    def __str__(self) -> str:
        return f"{self.call} #{self.count} ({self.arguments[:240]}"


@dataclass(frozen=True)
class InterruptedRun:
    step: Step
    fault: str
    returncode: int
    output: str
    was_hit: bool

    def __str__(self) -> str:
        return f"{self.fault} at {self.step}"


def _strace(calls: Sequence[str], output: str) -> list[str]:
    # A question mark accepts a call that this architecture does not have. LeakSanitizer cannot run in a traced process.
    return ["strace", "-E", "LSAN_OPTIONS=detect_leaks=0", "-f", "-qq", "-y", "-s", "0", "-o", output,
            "-e", "signal=none", "-e", "trace=" + ",".join("?" + call for call in calls)]


def tracing(output: str, calls: Sequence[str] = FILE_CALLS) -> list[str]:
    """The strace command that records a trace for `steps_in`. Append a command, or `-p PID`."""
    return _strace(calls, output)


def injecting(step: Step, fault: str = KILL, output: str = "/dev/null") -> list[str]:
    """The strace command that injects `fault` in place of `step`. Append a command, or `-p PID`."""
    return [*_strace([step.call], output), "-e", f"inject={step.call}:{fault}:when={step.count}"]


def steps_in(trace: str, under: str = "") -> list[Step]:
    """The calls of a trace that mention the path `under` and changed something.

    Of consecutive writes to one file, only the first and the last are returned.
    """
    counts: Counter[tuple[str, str]] = Counter()
    steps: dict[tuple[str, int], Step] = {}
    for match in filter(None, map(_TRACE_LINE.match, trace.splitlines())):
        thread, call, arguments = match.groups()
        counts[thread, call] += 1
        only_opens = call.startswith("open") and not re.search("O_CREAT|O_TRUNC", arguments)
        if under in arguments and not only_opens and " = -1 E" not in arguments:
            steps.setdefault((call, counts[thread, call]), Step(call, counts[thread, call], arguments))
    kept: list[Step] = []
    for _, group in groupby(steps.values(), lambda step: step.arguments.split(",")[0] if step.call in WRITES else step):
        first, *others = group
        kept += [first, *others[-1:]]
    return kept


def _run(argv: Sequence[str]) -> subprocess.CompletedProcess[str]:
    return subprocess.run(argv, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace",
                          timeout=_TIMEOUT_SECONDS, check=False)


def steps_of(argv: Sequence[str], under: str = "", calls: Sequence[str] = FILE_CALLS, exit_code: int = 0) -> list[Step]:
    """Runs the command undisturbed. It has to exit with `exit_code` and to make at least one step."""
    with tempfile.NamedTemporaryFile("r", errors="replace") as trace:
        ended = _run([*tracing(trace.name, calls), *argv])
        steps = steps_in(trace.read(), under)
    if ended.returncode != exit_code or not steps:
        raise RuntimeError(f"{' '.join(argv)} made {len(steps)} steps and exited with {ended.returncode}: {ended.stdout}")
    return steps


def interrupt(argv: Sequence[str], step: Step, fault: str = KILL) -> InterruptedRun:
    with tempfile.NamedTemporaryFile("r", errors="replace") as trace:
        ended = _run([*injecting(step, fault, trace.name), *argv])
        was_hit = ended.returncode == -signal.SIGKILL or "(INJECTED)" in trace.read()
    return InterruptedRun(step, fault, ended.returncode, ended.stdout, was_hit)


def interrupted_runs(argv: Sequence[str], reset: Callable[[], object], under: str = "", faults: Sequence[str] = (KILL,),
                     calls: Sequence[str] = FILE_CALLS, exit_code: int = 0,
                     wanted: Callable[[Step], object] = bool) -> Iterator[InterruptedRun]:
    """Runs the command once for each `wanted` step and each fault. `reset` restores the initial state before every run."""
    reset()
    steps = list(filter(wanted, steps_of(argv, under, calls, exit_code)))
    for fault in faults:
        hits = 0
        for step in steps:
            # Without a power cut, a kill before a sync leaves the same files as a kill before the next step.
            if fault == KILL and step.call in SYNCS and step is not steps[-1]:
                continue
            reset()
            run = interrupt(argv, step, fault)
            hits += run.was_hit
            yield run
        if hits == 0:
            raise RuntimeError(f"{fault} never interrupted {' '.join(argv)}")


def file_digests(directory: str, ignore: str = "$^") -> dict[str, str]:
    """The mode and SHA-256 of each file by its relative path, except for the paths in which the pattern `ignore` is found."""
    files = {str(path.relative_to(directory)): path for path in sorted(Path(directory).rglob("*")) if path.is_file()}
    return {name: f"{path.stat().st_mode & 0o7777:o} {hashlib.sha256(path.read_bytes()).hexdigest()}"
            for name, path in files.items() if not re.search(ignore, name)}
