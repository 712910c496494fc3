"""Checks that a test program leaves the host's mounts and devices as it found them."""
import os
import re
import tempfile
import time
from collections.abc import Iterable
from typing import TextIO

MOUNT_OF_POD = re.compile(r"/(kubelet|agent)/pods/|/run/[cs]/[0-9a-f]{16}/|/run/netns/(cni-|[0-9a-f]{64})")
OF_OTHER_RUNS = (tempfile.gettempdir() + "/", "/run/netns/")
DEVICE_OF_TEST = re.compile(r"(loop|nbd|dm-|sd)")  # Other tests attach and detach these meanwhile.


def mount_points(table: Iterable[str]) -> set[str]:
    return {line.split()[4] for line in table}


def own_mount_points() -> set[str]:
    with open("/proc/self/mountinfo") as table:
        return mount_points(table)


def devices() -> dict[str, bool]:
    """Whether each entry of /dev is a directory."""
    return {entry.name: entry.is_dir(follow_symlinks=False) for entry in os.scandir("/dev") if not DEVICE_OF_TEST.match(entry.name)}


class HostState:
    def __init__(self) -> None:
        self.mounts, self.devices = own_mount_points(), devices()
        self.table: TextIO | None = None

    def follow(self, pid: int) -> None:
        """An open mount table keeps the process's new mount namespace, and can be read after its exit."""
        try:
            while os.readlink(f"/proc/{pid}/ns/mnt") == os.readlink("/proc/self/ns/mnt"):
                time.sleep(0.001)
            self.table = open(f"/proc/{pid}/mountinfo")  # noqa: SIM115
        except OSError:
            pass  # It has exited already.

    def changes(self) -> list[str]:
        now = devices()
        found = [f"/dev/{name} is gone" for name in self.devices.keys() - now.keys()]
        found += [f"/dev/{name} is a new, empty directory" for name in now if now[name] and not self.devices.get(name) and not os.listdir("/dev/" + name)]
        if self.table:
            with self.table:
                mounts = mount_points(self.table)
            found += [f"{path} was unmounted" for path in (self.mounts & own_mount_points()) - mounts if not path.startswith(OF_OTHER_RUNS)]
            found += [f"{path} is still mounted" for path in mounts - self.mounts if MOUNT_OF_POD.search(path)]
        return sorted(found)
