"""A machine that can be a spare: it has its own boot ID and `poweroff`, and a network card that supports Wake-on-LAN.

A veth does not support it, so a seccomp filter hands the machine's ethtool requests to this process."""
import ctypes
import fcntl
import os
import platform
import select
import shutil
import struct
import threading
from concurrent.futures import ThreadPoolExecutor
from typing import TYPE_CHECKING

from .os_host import OsHost
from .server import libc

if TYPE_CHECKING:
    from .topologies import Machine

IOCTL, SECCOMP = {"x86_64": (16, 317), "aarch64": (29, 277)}[platform.machine()]
SIOCETHTOOL, GET_WOL, SET_WOL, WAKE_MAGIC = 0x8946, 5, 6, 32
RECEIVE, SEND, CONTINUE = 0xC0502100, 0xC0182101, 1


def intercept_ethtool() -> int:
    """It affects the calling thread and the processes that it starts. Returns the file that receives their requests."""
    load, equals, finish, notify, allow = 0x20, 0x15, 0x06, 0x7FC00000, 0x7FFF0000
    steps = [(load, 0, 0, 0), (equals, 0, 3, IOCTL), (load, 0, 0, 24), (equals, 0, 1, SIOCETHTOOL), (finish, 0, 0, notify), (finish, 0, 0, allow)]
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *step) for step in steps))
    set_filter, new_listener = 1, 8
    listener: int = libc.syscall(SECCOMP, set_filter, new_listener, struct.pack("HP", len(steps), ctypes.addressof(code)))
    assert listener >= 0, os.strerror(ctypes.get_errno())
    return listener


def without_poweroff() -> list[str]:
    """A command prefix that hides the real `poweroff` in a private mount namespace."""
    hide = 'for d in /usr/local/sbin /usr/local/bin /usr/sbin /usr/bin /sbin /bin; do [ ! -e $d/poweroff ] || mount --bind /bin/false $d/poweroff; done'
    return ["unshare", "--mount", "sh", "-ec", hide + '; exec "$@"', "sh"]


class WakeHost(OsHost):
    def __init__(self, machine: "Machine") -> None:
        """`machine` is set up, and not started."""
        super().__init__()
        self.machine, self.wake_options = machine, 0
        self.request, self.inhibitor = self.root / "poweroff-request", self.root / "inhibitor"
        self.add_program("poweroff", f"if [ -e {self.inhibitor} ]; then echo inhibited; exit 1; fi; touch {self.request}")
        machine.argv = [*without_poweroff(), *self.wrapper, *machine.argv]
        self.starter = ThreadPoolExecutor(1)
        threading.Thread(target=self.serve, args=[self.starter.submit(intercept_ethtool).result()], daemon=True).start()

    def serve(self, listener: int) -> None:
        waiter = select.poll()
        waiter.register(listener, select.POLLIN)
        while not waiter.poll()[0][1] & select.POLLHUP:
            request = bytearray(80)
            try:
                fcntl.ioctl(listener, RECEIVE, request)
                identifier, pid, address = struct.unpack_from("QI", request) + struct.unpack_from("Q", request, 48)
                fcntl.ioctl(listener, SEND, struct.pack("QqiI", identifier, 0, 0, 0 if self.answer(pid, address) else CONTINUE))
            except OSError:
                continue  # The caller was killed.

    def answer(self, pid: int, ifreq: int) -> bool:
        with open(f"/proc/{pid}/mem", "r+b", buffering=0) as memory:
            name, data = struct.unpack("16sQ", os.pread(memory.fileno(), 24, ifreq))
            command = struct.unpack("I", os.pread(memory.fileno(), 4, data))[0]
            if not name.startswith(b"eth0\0") or command not in (GET_WOL, SET_WOL):
                return False
            if command == SET_WOL:
                self.wake_options = struct.unpack("I", os.pread(memory.fileno(), 4, data + 8))[0]
            else:
                os.pwrite(memory.fileno(), struct.pack("II", WAKE_MAGIC, self.wake_options), data + 4)
            return True

    def power_on(self) -> None:
        """As with most drivers, Wake-on-LAN is off after a boot."""
        self.prepare_boot("1")
        self.wake_options = 0
        self.starter.submit(self.machine.start).result()

    def power_off(self) -> None:
        """Waits for the node's request."""
        self.machine.lan.until(f"{self.machine} runs poweroff", self.request.exists)
        self.machine.lose_power()
        self.request.unlink()
        shutil.rmtree(self.machine.dir + "/run", ignore_errors=True)
