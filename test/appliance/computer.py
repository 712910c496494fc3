"""A UEFI machine with a TPM in QEMU. It has no keyboard or shell: a test sees its console, its disk and its network."""
import atexit
import json
import mmap
import os
import re
import shutil
import socket
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

from lib import IP, sh, temp_dir

SUBNET = IP.rpartition(".")[0]
SLOT_A, SLOT_B = 3, 5  # The numbers of the root partitions.
# They are there because emulation is slow.
KERNEL_ARGUMENTS = ("mitigations=off cryptomgr.notests norandmaps preempt=none init_on_alloc=0 udev.children_max=2 "
                    "systemd.mask=systemd-timesyncd.service systemd.default_timeout_start_sec=600 systemd.default_device_timeout_sec=600")


def start_switch(log: Path) -> None:
    """Connects a bridge with DHCP to the present lib.Net, which has no route out."""
    sh("ip", "link", "add", "switch", "up", "type", "bridge")
    sh("ip", "link", "set", "gate", "master", "switch")
    # Otherwise the bridge answers for the address of eth0.
    Path("/proc/sys/net/ipv4/conf/switch/arp_ignore").write_text("1")
    leases = [f"--dhcp-host=52:54:00:00:00:0{number},{SUBNET}.1{number}" for number in range(1, 10)]
    with log.open("w") as output:
        atexit.register(subprocess.Popen(["dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-hosts", "--interface=eth0",
                                          "--leasefile-ro", "--no-ping", f"--dhcp-range={SUBNET}.0,static", *leases], stderr=output).kill)


class Computer:
    QEMU = "qemu-system-x86_64 -machine q35,smm=on,sata=off"
    FIRMWARE, VARIABLES = "/usr/share/OVMF/OVMF_CODE_4M.secboot.fd", "/usr/share/OVMF/OVMF_VARS_4M.fd"
    TPM, CONSOLE = "tpm-crb", "ttyS0"

    def __init__(self, number: int, image: Path, logs: Path) -> None:
        self.number, self.serial, self.address = number, f"BOX{number}", f"{SUBNET}.1{number}"
        self.directory = Path(temp_dir())
        self.disk, self.log = self.directory / "disk.raw", logs / f"{self.serial}.log"
        self.kernel_arguments = KERNEL_ARGUMENTS
        self.processes: list[subprocess.Popen[bytes]] = []
        self.expected_reboots: list[Callable[[], None]] = []
        sh("cp", "--sparse=always", str(image), str(self.disk))
        os.truncate(self.disk, 8 << 30)
        shutil.copy(self.VARIABLES, self.directory / "variables")
        sh("swtpm_setup", "--tpm2", "--tpmstate", str(self.directory), "--pcr-banks", "sha256")
        sh("ip", "tuntap", "add", self.serial, "mode", "tap")
        self.connect()
        self.expect_reboot()  # systemd-boot enrolls the Secure Boot keys.
        atexit.register(self.cut_power)

    def connect(self) -> None:
        sh("ip", "link", "set", self.serial, "master", "switch", "up")

    def disconnect(self) -> None:
        sh("ip", "link", "set", self.serial, "nomaster")

    def lose_uplink(self) -> None:
        """Only DHCP still works."""
        sh("nft", f"table ip {self.serial} {{ chain input {{ type filter hook input priority 0; ip saddr {self.address} ip protocol tcp drop; }}; }}")

    def restore_uplink(self) -> None:
        sh("nft", f"delete table ip {self.serial}")

    def power_on(self) -> None:
        path = self.directory / "tpm.sock"
        path.unlink(missing_ok=True)
        with socket.socket(socket.AF_UNIX) as control:
            control.bind(str(path))
            control.listen()
            tpm = subprocess.Popen(["swtpm", "socket", "--tpm2", "--tpmstate", f"dir={self.directory}", "--log", f"file={self.directory}/tpm.log",
                                    "--ctrl", f"type=unixio,fd={control.fileno()}"], pass_fds=[control.fileno()])
        self.processes = [subprocess.Popen(self.qemu_command(), stdin=subprocess.DEVNULL, start_new_session=True), tpm]

    def qemu_command(self) -> list[str]:
        return [
            *self.QEMU.split(), "-accel", "tcg", "-m", "1024", "-nodefaults", "-display", "none", "-no-reboot",
            "-drive", f"if=pflash,format=raw,readonly=on,file={self.FIRMWARE}",
            "-drive", f"if=pflash,format=raw,file={self.directory}/variables",
            "-drive", f"id=disk,if=none,format=raw,file={self.disk}", "-device", "virtio-blk-pci,drive=disk,bootindex=0",
            "-netdev", f"tap,id=lan,ifname={self.serial},script=no,downscript=no",
            "-device", f"virtio-net-pci,netdev=lan,mac=52:54:00:00:00:0{self.number},romfile=", "-device", "virtio-rng-pci",
            "-chardev", f"socket,id=tpm,path={self.directory}/tpm.sock", "-tpmdev", "emulator,id=tpm,chardev=tpm", "-device", self.TPM + ",tpmdev=tpm",
            "-smbios", f"type=1,serial={self.serial}", "-smbios", f"type=11,value=io.systemd.stub.kernel-cmdline-extra=console={self.CONSOLE} {self.kernel_arguments}",
            "-chardev", f"file,id=console,append=on,path={self.log}", "-serial", "chardev:console"]

    def cut_power(self) -> None:
        for process in self.processes:
            process.kill()
            process.wait()
        self.processes = []

    def expect_reboot(self, meanwhile: Callable[[], None] = lambda: None) -> None:
        self.expected_reboots.append(meanwhile)

    def complete_reboot(self) -> None:
        """Starts QEMU again if the machine has reset itself, because a warm reset can stall in the firmware."""
        if not self.processes or self.processes[0].poll() is None:
            return
        if not self.expected_reboots:
            raise RuntimeError(f"{self.serial} has rebooted unexpectedly: see {self.log}")
        self.cut_power()
        self.expected_reboots.pop(0)()
        self.power_on()

    def console(self) -> str:
        return self.log.read_text(errors="replace")

    def shutdown_seconds(self) -> list[float]:
        times = re.findall(r"([\d.]+)\] skerry[^\n]*stopping on SIGTERM.*?([\d.]+)\] reboot: ", self.console(), re.S)
        return [float(end) - float(start) for start, end in times]

    def partition(self, number: int) -> Any:
        return json.loads(sh("sfdisk", "--json", str(self.disk)).stdout)["partitiontable"]["partitions"][number - 1]

    def offset(self, number: int) -> int:
        return int(self.partition(number)["start"]) * 512

    def boot_entries(self) -> list[str]:
        """Versions, followed by +TRIES_LEFT-TRIES_DONE unless they have passed the health check."""
        listing = sh("mdir", "-b", "-i", f"{self.disk}@@{self.offset(1)}", "::/EFI/Linux/skerry_*.efi", check=False).stdout
        return sorted(Path(path).stem.removeprefix("skerry_") for path in listing.split())

    def is_written(self, offset: int) -> bool:
        with self.disk.open("rb") as disk:
            return any(os.pread(disk.fileno(), 4096, offset))

    def flip_bit(self, offset: int) -> None:
        with self.disk.open("r+b") as disk, mmap.mmap(disk.fileno(), 0) as content:
            content[offset] ^= 1

    def disk_contains(self, text: bytes) -> bool:
        with self.disk.open("rb") as disk, mmap.mmap(disk.fileno(), 0, prot=mmap.PROT_READ) as content:
            end = 0
            while end < len(content):  # The file is sparse, and ends with the backup of the partition table.
                start = os.lseek(disk.fileno(), end, os.SEEK_DATA)
                end = os.lseek(disk.fileno(), start, os.SEEK_HOLE)
                if content.find(text, start, end) >= 0:
                    return True
        return False
