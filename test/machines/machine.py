"""One virtual machine in QEMU, and a root shell in it."""
import base64
import json
import re
import socket
import subprocess
from pathlib import Path

import lan
from disks import Disk
from platforms import Host
from waiting import PATIENCE_SECONDS, Failure

# For each architecture: the emulator, its board, the serial console, and the suffix of virtio devices on that board.
BOARDS = {
    "amd64": ("qemu-system-x86_64", "pc", "ttyS0", "pci"),
    "arm64": ("qemu-system-aarch64", "virt", "ttyAMA0", "device"),
    "armhf": ("qemu-system-arm", "virt,highmem=off", "ttyAMA0", "device"),
}
END_OF_ANSWER = re.compile(rb"\n@exit (\d+)\n$")


class Machine:
    """Its disk is an overlay in `work`. Its console and its journal are appended to log files there."""

    def __init__(self, name: str, number: int, host: Host, disk: Disk, work: Path) -> None:
        self.name = self.host_name = name
        self.number = number
        self.address = lan.address(number)
        self.host = host
        self.disk = disk
        self.work = work
        self.overlay = work / f"{name}.qcow2"
        self.qemu: subprocess.Popen[bytes] | None = None
        self.control: socket.socket | None = None
        lan.run("qemu-img", "create", "-f", "qcow2", "-F", "raw", "-b", disk.image, self.overlay)

    def kernel_arguments(self, console: str) -> str:
        # The second line only saves emulation time.
        arguments = [f"console={console}", "rw", "panic=-1", f"systemd.hostname={self.host_name}",
                     "quiet", "mitigations=off", "cryptomgr.notests", "systemd.default_timeout_start_sec=600"]
        if not self.host.memory_controller:
            arguments.append("cgroup_disable=memory")
        if self.host.forward_drop:
            arguments.append("test.forward_drop")
        return " ".join([*arguments, *self.host.kernel_arguments])

    def power_on(self) -> None:
        emulator, board, console, bus = BOARDS[self.host.system.arch]
        self.control, theirs = socket.socketpair()
        self.control.settimeout(PATIENCE_SECONDS)
        with theirs:
            self.qemu = subprocess.Popen([
                emulator, "-accel", "tcg", "-machine", board, "-cpu", self.host.system.cpu, "-m", str(self.host.memory_mb),
                "-nodefaults", "-display", "none", "-no-reboot", *self.host.qemu_arguments,
                "-kernel", self.disk.kernel, "-initrd", self.disk.initramfs, "-append", self.kernel_arguments(console),
                "-drive", f"id=disk,if=none,file={self.overlay}", "-device", f"virtio-blk-{bus},drive=disk",
                "-netdev", f"tap,id=lan,ifname={lan.tap(self.number)},script=no,downscript=no",
                "-device", f"virtio-net-{bus},netdev=lan,mac={lan.mac(self.number)}" + (",romfile=" if bus == "pci" else ""),
                "-device", f"virtio-rng-{bus}", "-device", f"virtio-serial-{bus}",
                "-chardev", f"file,id=console,append=on,path={self.work}/{self.name}.console.log",
                "-serial", "chardev:console",
                "-chardev", f"file,id=journal,append=on,path={self.work}/{self.name}.journal.log",
                "-device", "virtconsole,chardev=journal",
                "-chardev", f"socket,id=control,fd={theirs.fileno()}",
                "-device", "virtserialport,chardev=control,name=control",
                "-qmp", f"unix:{self.work}/{self.name}.qmp,server=on,wait=off", *(["-device", "qemu-xhci"] if self.host.usb else []),
            ], stdin=subprocess.DEVNULL, pass_fds=[theirs.fileno()])

    def qmp(self, command: str, arguments: dict[str, object]) -> None:
        """Changes the machine's hardware."""
        with socket.socket(socket.AF_UNIX) as connection, connection.makefile() as lines:
            connection.connect(f"{self.work}/{self.name}.qmp")
            for request in ({"execute": "qmp_capabilities"}, {"execute": command, "arguments": arguments}):
                connection.sendall(json.dumps(request).encode())
                answer = next(message for message in map(json.loads, lines) if "return" in message or "error" in message)
                if "error" in answer:
                    raise Failure(f"QEMU's {command}: {answer}")

    def wait_for_boot(self) -> None:
        self.read_answer("booting")

    def cut_power(self) -> None:
        """Kills the emulator, so that the machine loses whatever it has not written to its disk."""
        if self.qemu and self.control:
            self.qemu.kill()
            self.qemu.wait()
            self.control.close()
        self.qemu = self.control = None

    def remove(self) -> None:
        self.cut_power()
        self.overlay.unlink()

    def read_answer(self, doing: str) -> tuple[int, str]:
        assert self.control
        answer = b""
        while not (end := END_OF_ANSWER.search(answer)):
            try:
                data = self.control.recv(65536)
            except TimeoutError:
                data = b""
            if not data:
                self.cut_power()
                raise Failure(f"{self.name} stopped answering while {doing}: {answer.decode(errors='replace')}")
            answer += data
        return int(end[1]), answer[:end.start()].decode(errors="replace").strip()

    def run(self, script: str) -> tuple[int, str]:
        """Runs `script` as root and returns its exit status and its output."""
        if not self.control:
            raise Failure(f"{self.name} is off")
        self.control.sendall(base64.b64encode(script.encode()) + b"\n")
        return self.read_answer(f"running `{script}`")

    def shell(self, script: str) -> str:
        """Runs `script` as root and returns its output. Raises Failure unless it exits with 0."""
        status, output = self.run(script)
        if status != 0:
            raise Failure(f"on {self.name}, `{script}` exited with {status}:\n{output}")
        return output
