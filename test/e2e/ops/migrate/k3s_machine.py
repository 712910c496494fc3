"""A machine for the stand-in for k3s: namespaces with a persistent root directory and systemd as process 1."""
import hashlib
import os
import shutil
import signal
import subprocess
from contextlib import suppress
from pathlib import Path
from typing import Any

from lib import IMAGES, SKERRY, libc, poll, sh

TOOLS = Path(IMAGES).resolve().parent
SCRIPTS = Path(__file__).resolve().parent / "stand_in"
GATEWAY = "10.99.0.1"

_CGROUPS = Path("/sys/fs/cgroup")
_UNIFIED = (_CGROUPS / "cgroup.controllers").exists()
_GROUP_PREFIX = "skerry-k3s-"
_CLONE_NEWNET = 0x40000000
MOUNTS = {SCRIPTS: "/opt/stand-in/scripts", TOOLS / "kubernetes": "/opt/stand-in/kubernetes", TOOLS / "bin": "/opt/stand-in/tools"}
_MASKED_SERVICES = ("console-getty", "getty@", "getty-static", "serial-getty@", "systemd-logind", "systemd-update-utmp",
                    "systemd-update-utmp-runlevel", "systemd-sysctl", "systemd-binfmt", "systemd-modules-load", "systemd-pstore")
# Moves the shell into the control groups in $0, and then runs the arguments.
_IN_GROUPS = 'for group in $0; do echo $$ >"$group/cgroup.procs" || exit; done; exec "$@"'


def enter_new_lan() -> None:
    """Moves this process into a new network namespace, whose only link is the bridge of the machines."""
    if libc.unshare(_CLONE_NEWNET) != 0:
        raise OSError("cannot create a network namespace")
    sh("ip", "-batch", "-", input=f"link set lo up\nlink add lan type bridge\naddress add {GATEWAY}/24 dev lan\nlink set lan up\n")


def _hierarchies() -> list[Path]:
    return [_CGROUPS] if _UNIFIED else [path for path in _CGROUPS.iterdir() if not path.is_symlink() and (path / "cgroup.procs").exists()]


def _remove_group(group: Path) -> bool:
    for directory, _, _ in os.walk(group, topdown=False):
        with suppress(OSError):
            os.rmdir(directory)
    return not group.exists()


def remove_abandoned_groups() -> None:
    """Removes the control groups that killed tests have left."""
    for hierarchy in _hierarchies():
        for group in hierarchy.glob(_GROUP_PREFIX + "*"):
            if not Path("/proc", group.name.removeprefix(_GROUP_PREFIX).split("-")[0]).exists():
                _remove_group(group)


class Machine:
    """Call `boot` from the main thread, because the machine ends with the thread that started it."""

    def __init__(self, directory: Path, name: str, index: int, is_server: bool) -> None:
        self.name, self.index, self.is_server = name, index, is_server
        self.unit = "k3s" if is_server else "k3s-agent"
        self.address = f"10.99.0.{10 + index}"
        self.pod_network = f"10.42.{index}.0"
        self.flannel_mac = f"5a:f1:a2:2e:10:{index:02x}"
        self.disk = directory / name
        self.pid = 0
        self._console = directory / f"{name}.log"
        self._group = f"{_GROUP_PREFIX}{os.getpid()}-{name}"
        self._holder: subprocess.Popen[str] | None = None
        self._install_system()

    def _install_system(self) -> None:
        sh("cp", "-a", "--reflink=auto", str(TOOLS / "clean-root/root"), str(self.disk))
        for target in MOUNTS.values():
            self.path(target).mkdir(parents=True)
        self.path("/opt/skerry").mkdir()
        shutil.copy(SKERRY, self.path("/opt/skerry/skerry"))
        self.write("/etc/hostname", self.name + "\n")
        self.write("/etc/hosts", f"127.0.0.1 localhost {self.name}\n")
        self.write("/etc/resolv.conf", f"nameserver {GATEWAY}\n")
        self.write("/etc/machine-id", hashlib.sha256(self.name.encode()).hexdigest()[:32] + "\n")
        self.write("/etc/systemd/journald.conf.d/test.conf", "[Journal]\nStorage=persistent\nReadKMsg=no\nAudit=no\nRateLimitBurst=0\n")
        timers = [timer.name for timer in self.path("/usr/lib/systemd/system").glob("*.timer")]
        for unit in [*timers, *(name + ".service" for name in _MASKED_SERVICES), "proc-sys-fs-binfmt_misc.automount"]:
            self.path("/etc/systemd/system/" + unit).symlink_to("/dev/null")

    def path(self, path: str) -> Path:
        """Where the test sees a file of the machine. Do not follow absolute links through it: they lead to the test's own root."""
        return (Path(f"/proc/{self.pid}/root") if self.pid else self.disk) / path.lstrip("/")

    def write(self, path: str, content: str | bytes, mode: int = 0o644) -> None:
        file = self.path(path)
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_bytes(content.encode() if isinstance(content, str) else content)
        file.chmod(mode)

    def boot(self) -> None:
        """Returns when systemd accepts commands. Enabled units may still be starting."""
        assert not self.pid, f"{self.name} is running"
        groups = [hierarchy / self._group for hierarchy in _hierarchies()]
        for group in groups:
            group.mkdir()
            for setting in ("cpuset.cpus", "cpuset.mems"):
                if not _UNIFIED and (group / setting).exists():
                    (group / setting).write_text((group.parent / setting).read_text())
        mounts = [str(path) for pair in MOUNTS.items() for path in pair]
        with self._console.open("w") as console:
            self._holder = holder = subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", "sh", "-c", _IN_GROUPS, " ".join(map(str, groups)),
                 "unshare", "--mount", "--pid", "--net", "--uts", "--ipc", "--cgroup", "--fork", "--kill-child",
                 str(SCRIPTS / "init.sh"), str(self.disk), self.name, self._group, *mounts],
                stdin=subprocess.PIPE, stdout=console, stderr=console, text=True, start_new_session=True)
        self.pid = int(poll(Path(f"/proc/{holder.pid}/task/{holder.pid}/children").read_text, 30))
        if _UNIFIED:  # A group with processes cannot pass controllers on to its children.
            (groups[0] / "init.scope").mkdir()
            for pid in (holder.pid, self.pid):
                (groups[0] / "init.scope/cgroup.procs").write_text(str(pid))
        sh("ip", "link", "add", f"port{self.index}", "up", "master", "lan", "type", "veth",
           "peer", "name", "eth0", "address", f"02:00:0a:63:00:{self.index:02x}", "netns", str(self.pid))
        assert holder.stdin
        with holder.stdin:
            holder.stdin.write(f"{self.address} {GATEWAY}\n")
        poll(lambda: holder.poll() is not None or self._has_booted(), 60)
        if not self._has_booted():
            raise RuntimeError(f"{self.name} did not boot: {self._console.read_text()}")

    def _has_booted(self) -> bool:
        # Until the root has changed, this path is looked up on the host, where it does not exist.
        return os.path.exists(self.path("/opt/stand-in/scripts/init.sh")) and \
            self.run("systemctl", "is-active", "basic.target", check=False).returncode == 0

    def power_cut(self) -> None:
        """Kills all processes at once. What they have written stays, even if it was not synchronized."""
        if self._holder:
            for hierarchy in _hierarchies():  # Otherwise the other processes would notice that systemd has ended.
                if (kill := hierarchy / self._group / "cgroup.kill").exists():
                    kill.with_name("cgroup.freeze").write_text("1")
                    kill.write_text("1")
            if self._holder.poll() is None:
                with suppress(ProcessLookupError):
                    os.kill(self.pid or self._holder.pid, signal.SIGKILL)
            self._holder.wait()
            sh("ip", "link", "delete", f"port{self.index}", check=False)
        self._holder, self.pid = None, 0
        poll(lambda: all([_remove_group(hierarchy / self._group) for hierarchy in _hierarchies()]), 10)

    def command(self, *argv: str) -> list[str]:
        """The command line that runs a program on the machine, as root and outside every service."""
        assert self.pid, f"{self.name} is off"
        groups = [hierarchy / self._group for hierarchy in _hierarchies()]
        leaves = [group / "init.scope" if (group / "init.scope").exists() else group for group in groups]
        return ["sh", "-c", _IN_GROUPS, " ".join(map(str, leaves)), "nsenter", "-t", str(self.pid), "-m", "-p", "-n", "-u", "-i", "-C", "-r", "-w",
                "env", "-i", "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin", "HOME=/root", *argv]

    def run(self, *argv: str, check: bool = True, timeout: float = 120, **options: Any) -> subprocess.CompletedProcess[str]:
        if "input" not in options:
            options.setdefault("stdin", subprocess.DEVNULL)
        ended = sh(*self.command(*argv), check=False, timeout=timeout, **options)
        if check and ended.returncode != 0:
            raise RuntimeError(f"{self.name}: {' '.join(argv)}: exit code {ended.returncode}\n{ended.stdout}{ended.stderr}")
        return ended

    def spawn(self, *argv: str, **options: Any) -> subprocess.Popen[str]:
        """Starts a program in a new process group, which `os.killpg(process.pid, ...)` signals. Both outputs go to `process.stdout`."""
        defaults: dict[str, Any] = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.STDOUT}
        return subprocess.Popen(self.command(*argv), text=True, start_new_session=True, **(defaults | options))

    def import_image(self, archive: str | Path) -> None:
        """Imports an archive into k3s's containerd."""
        with open(archive, "rb") as file:
            self.run("k3s", "ctr", "images", "import", "-", stdin=file)

    def journal(self, unit: str = "", lines: int = 60) -> str:
        """The end of a unit's journal, or of the whole journal. It includes earlier boots."""
        return self.run("journalctl", "--no-pager", "-o", "cat", "-n", str(lines), *(["-u", unit] if unit else []), check=False).stdout
