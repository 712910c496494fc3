"""For tests of synchronous volumes on a Lan: their records, and the processes of their copies."""
import json
import os
import subprocess
from collections import Counter
from collections.abc import Sequence
from typing import TYPE_CHECKING, Any

from . import kernel
from .skips import skip

if TYPE_CHECKING:
    from .topologies import Machine

CLAIMS = "/api/v1/namespaces/default/persistentvolumeclaims"
VOLUMES = "/api/v1/persistentvolumes"
RECORD = "skerry.io/replication"


def require_kernel() -> None:
    if not (kernel.has_loop_devices() and os.path.exists("/dev/fuse")):
        skip("synchronous volumes need loop devices and FUSE")


def claim(name: str, storage_class: str = "synchronous", size: str = "64Mi") -> dict[str, Any]:
    return {"metadata": {"name": name}, "spec": {
        "accessModes": ["ReadWriteOnce"], "storageClassName": storage_class, "resources": {"requests": {"storage": size}}}}


def volume_of(server: "Machine", claim_name: str) -> str:
    """Empty while the claim is not bound or the server does not answer."""
    code, found = server.ask("GET", f"{CLAIMS}/{claim_name}")
    return str(found["spec"].get("volumeName", "")) if code == 200 else ""


def record(server: "Machine", claim_name: str) -> dict[str, Any]:
    """Empty while there is none."""
    volume = volume_of(server, claim_name)
    if not volume:
        return {}
    code, found = server.ask("GET", f"{VOLUMES}/{volume}")
    return dict(json.loads(found["metadata"]["annotations"][RECORD])) if code == 200 else {}


def in_sync(server: "Machine", claim_name: str) -> set[str]:
    return {copy["node"] for copy in record(server, claim_name).get("copies", []) if copy["inSync"]}


def primary(server: "Machine", claim_name: str, machines: Sequence["Machine"]) -> "Machine | None":
    name = record(server, claim_name).get("primary")
    return next((machine for machine in machines if machine.name == name), None)


def copy_directory(machine: "Machine", volume: str) -> str:
    return f"{machine.data}/storage/synchronous/{volume}"


def processes(machine: "Machine") -> list[int]:
    """All processes of the machine's pods, shims and copies."""
    found = set()
    for top in [*os.listdir("/sys/fs/cgroup"), ""]:
        for root in [name for name in _names_in(f"/sys/fs/cgroup/{top}") if name.startswith("skerry-") and machine.instance in name]:
            for directory, _, _ in os.walk(f"/sys/fs/cgroup/{top}/{root}"):
                found |= {int(pid) for pid in _read(directory + "/cgroup.procs").split()}
    return sorted(found)


def arguments(pid: int) -> list[str]:
    return _read(f"/proc/{pid}/cmdline").split("\0")


def copy_process(machine: "Machine", volume: str) -> int | None:
    return next((pid for pid in processes(machine) if arguments(pid)[1:3] == ["__replicate", copy_directory(machine, volume)]), None)


def counters_with_broker(pid: int, file: str) -> Counter[str]:
    """The sums for the process of a copy and its broker."""
    children = subprocess.run(["pgrep", "-P", str(pid)], capture_output=True, text=True, check=True).stdout.split()
    return sum((Counter(counters(one, file)) for one in [pid, *map(int, children)]), Counter[str]())


def counters(pid: int, file: str) -> dict[str, int]:
    """The numbers in a file such as /proc/PID/io or /proc/PID/smaps_rollup."""
    lines = [line.split() for line in _read(f"/proc/{pid}/{file}").splitlines()]
    return {words[0].rstrip(":"): int(words[1]) for words in lines if len(words) > 1 and words[1].isdigit()}


def _names_in(directory: str) -> list[str]:
    return os.listdir(directory) if os.path.isdir(directory) else []


def _read(path: str) -> str:
    try:
        with open(path, errors="replace") as file:
            return file.read()
    except OSError:  # The process or the cgroup has just gone.
        return ""
