"""Measures what Skerry uses on each group of machines, and checks that it levels off."""
import contextlib
import glob
import itertools
import os
from collections import Counter, defaultdict
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path
from statistics import median, quantiles

from lib import Machine, check, check_memory, synchronous
from lib.processes import with_descendants

from year.levelling import growth, levels_off
from year.machines import HISTORY_MB, Machines

_MEMORY, _DISK, _LOGS, _HISTORY, _SNAPSHOT = "memory kB", "disk kB", "logs kB", "history kB", "snapshot kB"
_VOLUME = "volume kB"
# By how much a figure may grow from the middle to the last third of its samples. A group gets the sum of both.
# A server's memory varies by about 2 MB from step to step.
_ALLOWANCES = {_MEMORY: 2000, _SNAPSHOT: 300, "open files": 12, "threads": 12, "files": 12, "cgroups": 6, "objects": 12}
_ALLOWANCES_PER_MACHINE = {_MEMORY: 2000, _DISK: 1000}
# These grow until they reach a size limit, so their trend means nothing.
# The volume's sparse image grows until its file system has written to all of its 4 MiB journal.
_LIMITS_PER_MACHINE = {_LOGS: 60_000, _HISTORY: HISTORY_MB * 1000, _VOLUME: 6000}
_FIGURES = list(_ALLOWANCES_PER_MACHINE | _LIMITS_PER_MACHINE | _ALLOWANCES)


@dataclass
class Sample:
    moment: datetime
    is_offline: bool
    figures: Counter[str]


class Usage:
    def __init__(self, machines: Machines) -> None:
        self.machines = machines
        # The site's figures are sums, because the leader's work may move between its servers.
        self.groups = {"site": machines.servers, "hub": [machines.hub], "hub's agent": [machines.agent]}
        self.samples: dict[str, list[Sample]] = defaultdict(list)

    def measure(self) -> None:
        for name, group in self.groups.items():
            figures: Counter[str] = Counter()
            for machine in group:
                figures += _of_processes(machine) + _of_directories(machine.data, machine.dir + "/run", machine.dir + "/log")
                roots = [root for hierarchy in ("", "*/") for root in glob.glob(f"/sys/fs/cgroup/{hierarchy}skerry-*{machine.instance}*")]
                figures["cgroups"] += sum(1 for root in roots for _ in os.walk(root))
            if group[0].kind == "server":
                figures["objects"] = self._count_objects(group[0])
                figures[_SNAPSHOT] = _newest_snapshot_kb(group)
            if group is self.machines.servers:
                figures += _of_directories(self.machines.backup_dir)
            self.samples[name].append(Sample(self.machines.clock.now(), self.machines.is_offline, figures))

    def print_table(self) -> None:
        for name, samples in self.samples.items():
            print(f"\n{name:12}" + "".join(f"{figure:>12}" for figure in _FIGURES))
            for month, group in itertools.groupby(samples, lambda sample: f"{sample.moment:%Y-%m}"):
                of_month = list(group)
                print(f"{month:12}" + "".join(f"{median(one.figures[figure] for one in of_month):12.0f}" for figure in _FIGURES))

    def check_levelling(self) -> None:
        """The outage is judged by itself: it has less work, which could hide growth."""
        for (name, samples), is_offline in itertools.product(self.samples.items(), (False, True)):
            allowances = Counter(_ALLOWANCES) + Counter({figure: each * len(self.groups[name]) for figure, each in _ALLOWANCES_PER_MACHINE.items()})
            for figure, allowance in allowances.items():
                series = [sample.figures[figure] for sample in samples if sample.is_offline == is_offline]
                if any(series):
                    text = f"{name}{' in the outage' * is_offline}, {figure}: {growth(series):+.0f} of at most {allowance}"
                    (check_memory if figure == _MEMORY else check)(levels_off(series, allowance), text)

    def check_limits(self) -> None:
        """A write-ahead log can exceed its limit until the next checkpoint, so the highest tenth of the samples is ignored."""
        for (name, samples), (figure, each) in itertools.product(self.samples.items(), _LIMITS_PER_MACHINE.items()):
            high, limit = quantiles((sample.figures[figure] for sample in samples), n=10)[-1], each * len(self.groups[name])
            if high:
                check(high <= limit, f"{name}, {figure}: {high:.0f} of at most {limit}")

    def check_history_is_pruned(self, start: datetime) -> None:
        for server in self.machines.servers:
            since = datetime.fromisoformat(server.must("GET", "/v1-skerry/history/timeline?limit=1")["recordedSince"])
            check(since.date() > start.date(), f"the flight recorder of {server.name} has deleted what was before {since:%F}")

    def _count_objects(self, server: Machine) -> int:
        lines = str(self.machines.get("/metrics", server)).splitlines()
        return sum(int(line.split()[-1]) for line in lines if line.startswith("apiserver_storage_objects{"))


def _of_processes(machine: Machine) -> Counter[str]:
    """Skerry, its helpers, the volume's copy and the shims, without the pods' programs."""
    assert machine.process
    figures: Counter[str] = Counter()
    for pid in {*with_descendants(machine.process.pid), *synchronous.processes(machine)}:
        with contextlib.suppress(OSError):  # The process has just exited.
            if "skerry" in os.path.basename(os.readlink(f"/proc/{pid}/exe")):
                status = synchronous.counters(pid, "status")
                figures += Counter({_MEMORY: status.get("RssAnon", 0) + status.get("VmSwap", 0), "threads": status.get("Threads", 0),
                                    "open files": _count_open_files(pid)})
    return figures


def _count_open_files(pid: int) -> int:
    count = 0
    for link in Path(f"/proc/{pid}/fd").iterdir():
        with contextlib.suppress(FileNotFoundError):  # The file has just been closed.
            count += not _is_raft_segment(os.readlink(link))
    return count


def _of_directories(*roots: str) -> Counter[str]:
    """A mount point counts as one file. Snapshots do not count, because their number depends on how long each server has led."""
    figures: Counter[str] = Counter()
    for root in roots:
        for directory, subdirectories, names in os.walk(root):
            for path in (os.path.join(directory, name) for name in subdirectories + names if not _is_snapshot(name)):
                with contextlib.suppress(OSError):  # The file has just been deleted.
                    figures[_figure_of(path)] += os.lstat(path).st_blocks * 512 // 1000
                    figures["files"] += not _is_raft_segment(path)
            subdirectories[:] = [name for name in subdirectories if not os.path.ismount(os.path.join(directory, name))]
    return figures


def _figure_of(path: str) -> str:
    if "/history/history.db" in path:
        return _HISTORY
    if path.endswith(".db-wal") or _is_raft_segment(path):
        return _LOGS
    return _VOLUME if "/storage/synchronous/" in path and path.endswith("/data.img") else _DISK


def _is_raft_segment(path: str) -> bool:
    """Only their size counts. One that is deleted but still open has another suffix."""
    return "/member/raft/" in path and path.endswith(".log")


def _is_snapshot(name: str) -> bool:
    return name.startswith("daily-") and name.endswith(".db")


def _newest_snapshot_kb(servers: list[Machine]) -> int:
    files = [file for server in servers for file in Path(server.data, "server/snapshots").glob("*") if _is_snapshot(file.name)]
    return max(files, key=lambda file: file.name).stat().st_size // 1000 if files else 0
