"""A host for `skerry check-config --full` that no other test changes: it has its own network, cgroups, /run and /var."""
import atexit
import contextlib
import json
import os
import signal
import subprocess
from pathlib import Path
from typing import Any

from lib import SKERRY, Net, check, own_mounts, require, sh, temp_dir
from lib.server import libc

EXECUTABLE = "/var/skerry"  # It stays reachable without /tmp, and for other users.
COMMAND = [EXECUTABLE, "check-config", "--full", "--config", "/dev/null"]
DIRECTORY = Path("/var/lib/.skerry-self-check")
LIVE_DIRECTORY = "/var/lib/live"
PR_SET_CHILD_SUBREAPER = 36
# These disappear when other tests delete their mount points.
_inherited_mounts: set[tuple[str, str]] = set()


def mounts() -> set[tuple[str, str]]:
    """Each is an ID and a mount point."""
    return {(line.split()[0], line.split()[4]) for line in Path("/proc/self/mountinfo").read_text().splitlines()}


def cgroup_mounts() -> list[str]:
    return sorted({line.split()[1] for line in Path("/proc/mounts").read_text().splitlines() if line.split()[2] in ("cgroup", "cgroup2")})


def enter_cgroups(name: str) -> None:
    """Makes a new cgroup the visible root of each hierarchy."""
    for mount in cgroup_mounts():
        own = Path(mount, name)
        own.mkdir()
        atexit.register(leave_cgroups, mount, own)
        for setting in ("cpuset.cpus", "cpuset.mems"):
            if Path(mount, setting).exists():
                (own / setting).write_text(Path(mount, setting).read_text())
        if (own / "cgroup.controllers").exists():
            for controller in (own / "cgroup.controllers").read_text().split():
                (own / "cgroup.subtree_control").write_text("+" + controller)
        sh("mount", "--bind", str(own), mount)


def leave_cgroups(mount: str, own: Path) -> None:
    sh("umount", "--lazy", mount)
    for directory, _, _ in os.walk(own, topdown=False):
        os.rmdir(directory)


def enter_host() -> None:
    disk, executable = temp_dir(), os.path.realpath(SKERRY)
    own_mounts()
    sh("mount", "--make-rprivate", "/")
    _inherited_mounts.update(mounts())
    sh("mount", "-t", "tmpfs", "-o", "noexec,mode=755", "tmpfs", "/run")
    Net()
    enter_cgroups(f"test-self-check-{os.getpid()}")
    # The disk and the executable may be below /var.
    Path("/run/var").mkdir()
    sh("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", "/run/var")
    Path("/run/var/lib").mkdir()
    Path("/run/var/skerry").touch()
    Path(disk).chmod(0o755)
    sh("mount", "--bind", disk, "/run/var/lib")
    sh("mount", "--bind", executable, "/run/var/skerry")
    sh("mount", "--move", "/run/var", "/var")
    libc.prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)


def children(pid: int) -> list[int]:
    found = []
    for process in Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            state, parent = (process / "stat").read_text(errors="replace").rpartition(") ")[2].split()[:2]
            if int(parent) == pid and state != "Z":
                found.append(int(process.name))
    return found


def loop_attachments(backing_prefix: str = "") -> set[tuple[str, int]]:
    """Each attachment of a file gets a new directory in sysfs."""
    found = set()
    for file in Path("/sys/block").glob("loop*/loop/backing_file"):
        with contextlib.suppress(OSError):
            if file.read_text().startswith(backing_prefix):
                found.add((str(file), file.parent.stat().st_ino))
    return found


def files_below(root: str) -> list[str]:
    """Of a running cluster's files, which change by themselves, only the top of its data directory is listed."""
    found = []
    for directory, subdirectories, files in os.walk(root):
        found += [f"{directory}/{name}" for name in subdirectories + files]
        if directory.startswith(LIVE_DIRECTORY + "/"):
            subdirectories.clear()
    return found


def host_state() -> dict[str, object]:
    return {
        "processes": sorted(children(os.getpid())),
        "mounts": mounts() - _inherited_mounts,
        "cgroups": sorted(directory for mount in cgroup_mounts() for directory, _, _ in os.walk(mount)),
        "eBPF attachments": [sh("bpftool", "cgroup", "show", mount, check=False).stdout for mount in cgroup_mounts()],
        "links": sorted(link["ifname"] for link in json.loads(sh("ip", "-j", "link").stdout)),
        "routes": sh("ip", "-4", "route").stdout,
        "rules": sh("nft", "--stateless", "list", "ruleset").stdout,
        "sysctls": sh("sysctl", "-a", "-r", "forward|bridge-nf|conntrack_(max|tcp_timeout)|rp_filter").stdout,
        "files": sorted(path for root in ("/var", "/run") for path in files_below(root)),
    }


def changes_since(before: dict[str, object]) -> list[str]:
    return [name for name, value in host_state().items() if value != before[name]]


def check_unchanged(what: str, before: dict[str, object]) -> None:
    changes = {name: sorted(set(now) ^ set(was)) if isinstance(now, list) and isinstance(was, list) else now
               for name, now in host_state().items() if now != (was := before[name])}
    check(not changes, f"{what}: {changes}")


class Run:
    """One run of the check. `steps` has its results by name once it has finished."""

    def __init__(self, *flags: str, wrapper: tuple[str, ...] = ()) -> None:
        self.process = subprocess.Popen([*wrapper, *COMMAND, "--output", "json", *flags], stdout=subprocess.PIPE, text=True,
                                        start_new_session=True)
        self.report: dict[str, Any] = {}
        self.steps: dict[str, dict[str, Any]] = {}
        atexit.register(self.stop)

    def stop(self) -> None:
        self.process.terminate()
        self.process.wait()

    def finish(self) -> "Run":
        self.report = json.loads(self.process.communicate(timeout=180)[0])
        self.steps = {step["name"]: step for step in self.report["steps"]}
        return self

    def with_state(self, *states: str) -> list[str]:
        return [name for name, step in self.steps.items() if step["state"] in states]

    def problems(self) -> str:
        return "; ".join(f"{name}: {self.steps[name]['detail']}" for name in self.with_state("failed", "skipped"))

    def sandbox(self) -> tuple[int, int, int]:
        """Waits for the sandbox's init process, the process that runs the steps, and the server."""
        def find() -> tuple[int, int, int] | None:
            for init in children(self.process.pid):
                for steps in children(init):
                    for server in children(steps):
                        with contextlib.suppress(OSError):
                            if Path(f"/proc/{server}/cmdline").read_bytes().startswith(b"/skerry\0server"):
                                return init, steps, server
            return None

        found = require("the test cluster starts", find)
        assert found
        return found

    def pause(self) -> tuple[int, int]:
        """Stops the steps once the server runs. Returns their process and the server's."""
        _, steps, server = self.sandbox()
        os.kill(steps, signal.SIGSTOP)
        return steps, server
