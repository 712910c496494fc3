"""Power cuts for a Machine of a Lan, which lose everything that it has not synced to its disk."""
import atexit
import contextlib
import fcntl
import os
import signal
import struct
from typing import TYPE_CHECKING

from . import failover, synchronous
from .server import SKERRY, poll, sh

if TYPE_CHECKING:
    from .topologies import Machine

_SHUT_DOWN, _WITHOUT_FLUSHING = 0x8004587D, 2


def plug_in(machine: "Machine") -> None:
    sh("ip", "-n", machine.lan.switch, "link", "set", machine.plug, "master", "switch")


def signal_all(machine: "Machine", number: signal.Signals) -> None:
    for pid in [machine.process.pid, *synchronous.processes(machine)]:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, number)


class Disk:
    """The machine's data directory, as ext4 in a file in memory. Create it before the machine first runs."""

    def __init__(self, machine: "Machine", megabytes: int) -> None:
        self.machine = machine
        self._image = os.memfd_create("disk")
        self._path = f"/proc/{os.getpid()}/fd/{self._image}"
        os.ftruncate(self._image, megabytes << 20)
        sh("mkfs.ext4", "-qF", "-m0", "-b4096", self._path)
        self._mount()
        atexit.register(self._close)

    def fail(self) -> None:
        """Every further access fails, and what was not synced is lost."""
        directory = os.open(self.machine.data, os.O_RDONLY)
        fcntl.ioctl(directory, _SHUT_DOWN, struct.pack("I", _WITHOUT_FLUSHING))
        os.close(directory)

    def cut_power(self) -> None:
        """The network goes first, because an fsync that the disk's shutdown interrupts may report success."""
        failover.unplug(self.machine)
        self.fail()
        self.remount()

    def remount(self) -> None:
        """Ends everything on the machine, and leaves the disk as a reboot finds it."""
        machine = self.machine
        signal_all(machine, signal.SIGKILL)
        machine.process.wait()
        if not poll(lambda: self._kill_remaining() == 0):
            raise RuntimeError(f"processes of {machine.name} do not end: {synchronous.processes(machine)}")
        with open("/proc/self/mountinfo") as table:
            points = [line.split()[4] for line in table]
        for point in reversed([point for point in points if point.startswith(machine.dir + "/")]):
            sh("umount", "-l", "-c", point, check=False)
        # A process that was starting may have joined the machine's cgroups since.
        if not poll(lambda: self._kill_remaining() == 0 and not self._is_in_use()):
            holders = sh("sh", "-c", 'grep -l "$0" /proc/*/mountinfo; find /proc/*/fd -lname "$0/*"', machine.data, check=False)
            raise RuntimeError(f"the disk of {machine.name} stays in use: {holders.stdout}")
        self._mount()
        sh(*machine.inside, SKERRY, "killall", *machine.own, check=False)

    def _kill_remaining(self) -> int:
        remaining = synchronous.processes(self.machine)
        for pid in remaining:
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)
        return len(remaining)

    def _is_in_use(self) -> bool:
        return str(os.fstat(self._image).st_ino) in sh("losetup", "-nO", "BACK-INO", self._device, check=False).stdout.split()

    def _mount(self) -> None:
        self._device = sh("losetup", "--find", "--show", self._path).stdout.strip()
        # Without these options ext4 itself flushes renamed files, and everything every five seconds.
        sh("mount", "-o", "noauto_da_alloc,commit=600,discard", self._device, self.machine.data)
        sh("losetup", "--detach", self._device)  # It goes with the last use of the file system.
        os.chmod(self.machine.data, 0o755)

    def _close(self) -> None:
        self.machine.close()
        sh("umount", "-l", self.machine.data, check=False)
        with contextlib.suppress(OSError):
            os.rmdir(self.machine.data)
            os.rmdir(self.machine.dir)
