"""Builds a system's disk, kernel and initramfs from Debian's packages.

Nothing runs under emulation here: the packages are unpacked, and this file writes what their maintainer scripts would.
"""
import hashlib
import lzma
import os
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path

from platforms import System

HERE = Path(__file__).resolve().parent
DISK_BYTES = 8 << 30  # more than 32 bits can count
PACKAGES = ["base-files", "dash", "coreutils", "diffutils", "findutils", "grep", "sed", "mawk", "util-linux", "mount",
            "hostname", "libc-bin", "curl", "kmod", "udev", "systemd", "systemd-sysv", "dbus", "avahi-daemon",
            "libnss-mdns", "iptables", "netbase", "busybox-static"]
# The initramfs loads only what finds the disk and the test's channels. udev and the kernel load the rest on demand.
BOOT_MODULES = ["virtio_pci", "virtio_mmio", "virtio_blk", "virtio_console", "crc32c_generic", "ext4"]
# Drivers for hardware that the machines lack are left out, which saves most of depmod's time.
KEPT_DRIVERS = ["virtio/*", "block/*", "char/*", "char/hw_random/*", "rtc/*", "net/*", "net/vxlan/*", "net/wireguard/*",
                "net/ipvlan/*", "usb/common/*", "usb/core/*", "usb/host/*", "usb/serial/*"]
USERS = {"root": 0, "messagebus": 101, "avahi": 102, "systemd-network": 103, "nobody": 65534}
GROUPS = ["adm", "tty", "disk", "kmem", "dialout", "cdrom", "tape", "audio", "video", "lp", "utmp", "input", "kvm",
          "render", "sgx", "netdev", "systemd-journal"]
ENABLED_UNITS = ["systemd-networkd.service", "avahi-daemon.service"]
# These only cost emulation time.
MASKED_UNITS = ["getty.target", "timers.target", "ldconfig.service", "modprobe@.service", "dev-hugepages.mount",
                "sys-kernel-debug.mount", "sys-kernel-tracing.mount", "systemd-firstboot.service",
                "systemd-hwdb-update.service", "systemd-journal-catalog-update.service", "systemd-sysusers.service",
                "systemd-udev-load-credentials.service", "systemd-update-done.service", "systemd-update-utmp.service",
                "systemd-update-utmp-runlevel.service"]
INIT = """#!/busybox sh
for module in /modules/*; do /busybox insmod "$module"; done
/busybox mount -t devtmpfs dev /dev
until [ -b /dev/vda ]; do /busybox sleep 1; done
/busybox mount -t ext4 /dev/vda /root
exec /busybox switch_root /root /sbin/init
"""


@dataclass(frozen=True)
class Disk:
    """The files of a built system. Machines never write to them."""

    directory: Path

    @property
    def image(self) -> Path:
        return self.directory / "root.img"

    @property
    def kernel(self) -> Path:
        return self.directory / "vmlinuz"

    @property
    def initramfs(self) -> Path:
        return self.directory / "initramfs"

    @property
    def busybox(self) -> Path:
        return self.directory / "busybox"


def digest(*parts: bytes) -> str:
    return hashlib.sha256(b"\0".join(parts)).hexdigest()


def unpack(third_party: Path, suite: str, arch: str, request: list[str], tree: Path) -> None:
    """Unpacks what fetch_packages.sh downloads for `request` into `tree`, unless that is done already."""
    stamp = tree.with_name(tree.name + ".request")
    if stamp.exists() and stamp.read_text() == " ".join([suite, *request]):
        return
    stamp.unlink(missing_ok=True)
    debs = tree.with_name(tree.name + ".debs")
    for directory in (tree, debs):
        shutil.rmtree(directory, ignore_errors=True)
    subprocess.run([HERE / "fetch_packages.sh", third_party, suite, arch, debs, *request], check=True)
    for name in ("bin", "sbin", "lib", "lib64"):
        (tree / "usr" / name).mkdir(parents=True)
        (tree / name).symlink_to(f"usr/{name}")
    skipped = [f"--exclude=./usr/share/{name}" for name in ("doc", "man", "info", "locale")]
    for deb in sorted(debs.glob("*.deb")):
        subprocess.run(["bash", "-o", "pipefail", "-c", 'dpkg-deb --fsys-tarfile "$0" | tar -x "$@"', deb,
                        "--keep-directory-symlink", "-C", tree, *skipped], check=True)
    shutil.rmtree(debs)
    if request[0] == "kernel":
        index_modules(tree)
    stamp.write_text(" ".join([suite, *request]))


def modules_of(tree: Path) -> Path:
    (modules,) = (tree / "usr/lib/modules").iterdir()
    return modules


def index_modules(tree: Path) -> None:
    modules = modules_of(tree)
    drivers = modules / "kernel/drivers"
    kept = {path for pattern in KEPT_DRIVERS for path in drivers.glob(pattern)}
    for path in set(drivers.rglob("*.ko*")) - kept:
        path.unlink()
    shutil.rmtree(modules / "kernel/sound", ignore_errors=True)
    subprocess.run(["depmod", "-b", tree, modules.name], check=True)


def link(path: Path, target: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.unlink(missing_ok=True)
    path.symlink_to(target)


def configure(root: Path) -> None:
    subprocess.run(["cp", "-r", "--remove-destination", f"{HERE}/guest/.", root], check=True)
    users = [f"{name}:x:{uid}:{uid}::/{'root' if uid == 0 else ''}:/bin/sh\n" for name, uid in USERS.items()]
    groups = {**USERS, **{name: 200 + index for index, name in enumerate(GROUPS)}}
    (root / "etc/passwd").write_text("".join(users))
    (root / "etc/group").write_text("".join(f"{name}:x:{gid}:\n" for name, gid in groups.items()))
    (root / "etc/machine-id").write_text("")
    for directory in ("usr/local/bin", "etc/ssl/certs"):
        (root / directory).mkdir(parents=True, exist_ok=True)
    link(root / "usr/bin/sh", "dash")
    link(root / "usr/bin/awk", "mawk")
    link(root / "usr/sbin/iptables", "iptables-nft")
    link(root / "usr/sbin/ip6tables", "ip6tables-nft")
    shutil.rmtree(root / "var/run", ignore_errors=True)
    link(root / "var/run", "/run")
    units = root / "etc/systemd/system"
    for unit in ENABLED_UNITS:
        link(units / "multi-user.target.wants" / unit, f"/lib/systemd/system/{unit}")
    for unit in ("test-control.service", "forward-drop.service"):
        link(units / "multi-user.target.wants" / unit, f"../{unit}")
    link(units / "network-online.target.wants/systemd-networkd-wait-online.service",
         "/lib/systemd/system/systemd-networkd-wait-online.service")
    for unit in MASKED_UNITS:
        link(units / unit, "/dev/null")


def write_initramfs(kernel_tree: Path, disk: Disk) -> None:
    tree = disk.directory / "initramfs.tree"
    for name in ("modules", "dev", "root"):
        (tree / name).mkdir(parents=True)
    shutil.copy(disk.busybox, tree)
    (tree / "init").write_text(INIT)
    (tree / "init").chmod(0o755)
    # A name that this kernel has built in, or does not know, prints no insmod line.
    plan = subprocess.run(["modprobe", "-d", kernel_tree, "-S", modules_of(kernel_tree).name, "-C", "/dev/null", "-qaD",
                           *BOOT_MODULES], stdout=subprocess.PIPE, text=True, check=False).stdout
    files = dict.fromkeys(Path(line.split()[1]) for line in plan.splitlines() if line.startswith("insmod"))
    for index, file in enumerate(files):
        data = lzma.decompress(file.read_bytes()) if file.suffix == ".xz" else file.read_bytes()
        (tree / f"modules/{index:02}-{file.name.split('.')[0]}.ko").write_bytes(data)
    names = "\n".join(str(path.relative_to(tree)) for path in sorted(tree.rglob("*")))
    with disk.initramfs.open("wb") as archive:
        subprocess.run(["busybox", "cpio", "-o", "-H", "newc"], input=names.encode(), cwd=tree, stdout=archive,
                       stderr=subprocess.DEVNULL, check=True)
    shutil.rmtree(tree)


def disk_of(system: System, cache: Path) -> Disk:
    return Disk(cache / "disks" / system.name)


def install(system: System, cache: Path, third_party: Path, root: Path, disk: Disk) -> None:
    """Copies `system` over whatever `root` holds, and writes the kernel and the initramfs of `disk`."""
    userland = cache / "userlands" / "-".join([system.suite, system.arch, *system.extra_packages])
    kernel_tree = cache / "kernels" / system.name
    unpack(third_party, system.suite, system.arch, ["packages", *PACKAGES, *system.extra_packages], userland)
    unpack(third_party, system.kernel_suite, system.arch, ["kernel", "linux-image-" + system.kernel_pattern], kernel_tree)
    subprocess.run(["cp", "-a", "--remove-destination", f"{userland}/.", root], check=True)
    subprocess.run(["cp", "-a", kernel_tree / "usr/lib/modules", root / "usr/lib"], check=True)
    configure(root)
    modules = modules_of(kernel_tree)
    shutil.copy([*modules.glob("vmlinuz"), *kernel_tree.glob("boot/vmlinuz-*")][0], disk.kernel)
    shutil.copy(root / "usr/bin/busybox", disk.busybox)
    write_initramfs(kernel_tree, disk)


def write_image(root: Path, disk: Disk) -> None:
    disk.image.touch()
    os.truncate(disk.image, DISK_BYTES)
    subprocess.run(["mke2fs", "-q", "-t", "ext4", "-O", "^orphan_file", "-N", "100000", "-E", "assume_storage_prezeroed=1",
                    "-d", root, disk.image], check=True)


def build(system: System, cache: Path, third_party: Path) -> None:
    """Builds the disk of `system` below `cache`. Returns at once if it is up to date."""
    disk = disk_of(system, cache)
    sources = [Path(__file__), *sorted(path for path in (HERE / "guest").rglob("*") if path.is_file())]
    recipe = digest(repr(system).encode(), *(path.read_bytes() for path in sources))
    stamp = disk.directory / "recipe"
    if stamp.exists() and stamp.read_text() == recipe:
        return
    print(f"  DISK  {system.name}", flush=True)
    shutil.rmtree(disk.directory, ignore_errors=True)
    root = disk.directory / "root"
    root.mkdir(parents=True)
    install(system, cache, third_party, root, disk)
    write_image(root, disk)
    shutil.rmtree(root)
    stamp.write_text(recipe)
