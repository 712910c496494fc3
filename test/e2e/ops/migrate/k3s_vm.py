"""Moves the only machine of a site into QEMU, where it has its own kernel, and a power cut loses the page cache."""
import os
import re
import shlex
import shutil
import subprocess
import time
from pathlib import Path
from typing import Any

from k3s_machine import GATEWAY, MOUNTS, TOOLS, Machine
from k3s_site import Site

from lib import _load, sh, skip

# Each of these imports only earlier ones.
platforms, waiting, lan, disks, machine = (_load(f"machines/{name}.py") for name in ("platforms", "waiting", "lan", "disks", "machine"))

# With -icount, the machine's clock counts instructions while it is busy. No time limit in it then depends on the emulator's speed.
# With norandmaps, the emulator does not translate the libraries again for each process.
_HOST = platforms.Host(platforms.LINUX_6_1, memory_mb=4096, qemu_arguments=("-icount", "shift=0"), kernel_arguments=("norandmaps", "init_on_alloc=0"))
# These only save emulation time.
_SETTINGS = """export GOGC=400
APISERVER_FLAGS='--watch-cache=false --enable-priority-and-fairness=false'
"""
_BUILD = Path(__file__).resolve().parents[4] / "build"
_CACHE, _THIRD_PARTY = _BUILD / "machines", Path(os.environ.get("SKERRY_THIRD_PARTY_DIR", _BUILD / "third_party")).resolve()
_LOG = "/etc/skerry/migration/log"


def fetch_system() -> None:
    """Call it before `Site`, whose network has no route to the Debian mirror."""
    if os.geteuid() != 0:
        skip("the machine needs root")
    for program in ("qemu-system-x86_64", "qemu-img", "depmod", "mke2fs", "busybox"):
        if not shutil.which(program):
            skip(f"{program} is not installed (make deps)")
    disks.build(_HOST.system, _CACHE, _THIRD_PARTY)


def _write_disk(source: Machine, disk: Any) -> None:
    """Adds what a machine of namespaces gets from its host: a kernel, udev, an address and the stand-in's programs."""
    kept = {path: source.path(path).read_text() for path in ("/etc/hosts", "/etc/resolv.conf", "/etc/machine-id")}
    disks.install(_HOST.system, _CACHE, _THIRD_PARTY, source.disk, disk)
    for path, content in kept.items():
        source.write(path, content)
    for unit in ("systemd-sysctl", "systemd-modules-load"):
        source.path(f"/etc/systemd/system/{unit}.service").unlink()
    source.path("/etc/systemd/network/99-default.link").symlink_to("/dev/null")  # It would rename eth0.
    source.write("/etc/systemd/network/lan.network",
                 f"[Match]\nName=eth0\n\n[Network]\nAddress={source.address}/24\nGateway={GATEWAY}\nLinkLocalAddressing=no\n")
    for directory, target in MOUNTS.items():
        sh("cp", "-aL", *([f"{directory}/etcd"] if directory == TOOLS / "bin" else [f"{directory}/."]), str(source.path(target)))
    source.write("/opt/stand-in/settings", source.path("/opt/stand-in/settings").read_text() + _SETTINGS)
    disks.write_image(source.disk, disk)


class VirtualMachine(Machine):
    """It takes the place of the site's server, with a copy of its disk. The test cannot see its files, so use `run` and not `path`."""

    def __init__(self, site: Site) -> None:
        (source,) = site.machines
        source.power_cut()
        self.name, self.is_server, self.unit, self.address = source.name, source.is_server, source.unit, source.address
        self.pid = os.getpid()  # kubectl runs on the LAN, where it costs no emulation.
        disk = disks.Disk(site.directory)
        _write_disk(source, disk)
        sh("ip", "-batch", "-", input=f"tuntap add {lan.tap(0)} mode tap\nlink set {lan.tap(0)} master lan up\n")
        self._qemu = machine.Machine(self.name, 0, _HOST, disk, site.directory)
        self._journal = site.directory / f"{self.name}.journal.log"
        kubeconfig = Path(site.kubeconfig)
        kubeconfig.write_text(kubeconfig.read_text().replace("127.0.0.1", self.address))
        site.server, site.servers, site.machines = self, [self], [self]

    def boot(self) -> None:
        self._qemu.power_on()
        self._qemu.wait_for_boot()
        # With a real-time priority, a line of the migration's log leaves the machine before the migration goes on.
        self._qemu.shell(f"(until [ -e {_LOG} ]; do sleep 3; done; exec chrt -f 1 tail -n 0 -F {_LOG}) >/dev/hvc0 2>&1 &")

    def power_cut(self) -> None:
        self._qemu.cut_power()

    def run(self, *argv: str, check: bool = True, timeout: float = 120, **options: Any) -> subprocess.CompletedProcess[str]:
        """Both outputs are returned as `stdout`. The time limit is that of test/machines."""
        status, output = self._qemu.run(shlex.join(argv))
        if check and status != 0:
            raise RuntimeError(f"{self.name}: {' '.join(argv)}: exit code {status}\n{output}")
        return subprocess.CompletedProcess(argv, status, output, "")

    def cut_power_at(self, pattern: str, *argv: str, timeout: float) -> bool:
        """Starts a command, and cuts the power when the journal has gained a match of `pattern`. It fails if the command ends first."""
        ended, seen, deadline = "The command has ended", "", time.monotonic() + timeout
        with self._journal.open(errors="replace") as journal:
            journal.seek(0, os.SEEK_END)
            self._qemu.shell(f"({shlex.join(argv)} >/run/command.out; cat /run/command.out; echo {ended}) >/dev/hvc0 2>&1 &")
            while time.monotonic() < deadline:
                if not (added := journal.read()):
                    time.sleep(0.002)
                elif ended in (seen := seen + added):
                    break
                elif re.search(pattern, seen, re.DOTALL):
                    self.power_cut()
                    return True
        return False

    def journal(self, unit: str = "", lines: int = 60) -> str:
        """The end of the whole journal, including what the power cuts have removed from the disk."""
        return "\n".join(self._journal.read_text(errors="replace").splitlines()[-lines:])
