"""The systems that the virtual machines run, and the scenarios that pair them. docs/install/requirements.md lists the same."""
from dataclasses import dataclass, replace


@dataclass(frozen=True)
class System:
    """A Debian userland with one of Debian's kernels."""

    name: str
    arch: str
    suite: str
    kernel_suite: str
    kernel_pattern: str  # matches the kernel's version as `uname -r` prints it
    cpu: str  # QEMU's model
    extra_packages: tuple[str, ...] = ()


@dataclass(frozen=True)
class Host:
    """How one machine of a scenario is set up before Skerry is installed."""

    system: System
    memory_controller: bool = True
    forward_drop: bool = False  # `iptables -P FORWARD DROP` at every boot, as Docker leaves it
    usb: bool = False
    memory_mb: int = 512
    qemu_arguments: tuple[str, ...] = ()
    kernel_arguments: tuple[str, ...] = ()


@dataclass(frozen=True)
class Scenario:
    name: str
    server: Host
    agent: Host

    @property
    def hosts(self) -> dict[str, Host]:
        return {"server": self.server, "agent": self.agent}


@dataclass(frozen=True)
class FailoverScenario:
    """A synchronous volume is created on `new`, and moves to `old` and back."""

    name: str
    new: Host
    old: Host

    @property
    def hosts(self) -> dict[str, Host]:
        return {"new": self.new, "old": self.old}


@dataclass(frozen=True)
class ChangesScenario:
    """The network, the name and the devices of a single machine change."""

    name: str
    server: Host

    @property
    def hosts(self) -> dict[str, Host]:
        return {"server": self.server}


AnyScenario = Scenario | FailoverScenario | ChangesScenario

VERSION = r"[0-9.]+(\+deb[0-9]+|-[0-9]+)?"
ARM64 = System("debian13-arm64", "arm64", "trixie", "trixie", VERSION + "-arm64", "cortex-a53")
ARM64_16K = System("debian13-arm64-16k", "arm64", "trixie", "trixie", VERSION + "-arm64-16k", "cortex-a76")
ARMHF = System("debian12-armhf", "armhf", "bookworm", "bookworm", r"6\.1\.0-[0-9]+-armmp", "cortex-a7")
LINUX_5_10 = System("debian11-amd64", "amd64", "bullseye", "bullseye", r"5\.10\.0-[0-9]+-amd64", "qemu64")
LINUX_6_1 = System("debian12-amd64", "amd64", "bookworm", "bookworm", r"6\.1\.0-[0-9]+-amd64", "qemu64")
LINUX_NEWEST = System("debian13-amd64-newest", "amd64", "trixie", "sid", VERSION + "-amd64", "qemu64")
LINUX_5_10_EXT4 = replace(LINUX_5_10, name="debian11-amd64-ext4", extra_packages=("e2fsprogs",))
DEBIAN_13_EXT4 = System("debian13-amd64-ext4", "amd64", "trixie", "trixie", VERSION + "-amd64", "qemu64", ("e2fsprogs",))
DEBIAN_13_CNI = replace(DEBIAN_13_EXT4, name="debian13-amd64-cni", extra_packages=("e2fsprogs", "containernetworking-plugins"))
ARM64_EXT4 = replace(ARM64, name="debian13-arm64-ext4", extra_packages=("e2fsprogs",))
ARMHF_EXT4 = replace(ARMHF, name="debian12-armhf-ext4", extra_packages=("e2fsprogs",))

# Each amd64 kernel is the server once and the agent once.
SCENARIOS: list[AnyScenario] = [
    Scenario("arm", Host(ARM64), Host(ARMHF)),
    Scenario("arm64-pair", Host(ARM64), Host(ARM64_16K, memory_controller=False)),
    Scenario("amd64-6.1-5.10", Host(LINUX_6_1, forward_drop=True), Host(LINUX_5_10)),
    Scenario("amd64-5.10-newest", Host(LINUX_5_10), Host(LINUX_NEWEST, forward_drop=True)),
    Scenario("amd64-newest-6.1-no-memory", Host(LINUX_NEWEST, memory_controller=False),
             Host(LINUX_6_1, memory_controller=False)),
    Scenario("arm-16k-no-memory", Host(ARM64_16K, memory_controller=False), Host(ARMHF, memory_controller=False)),
    FailoverScenario("amd64-failover", Host(DEBIAN_13_EXT4), Host(LINUX_5_10_EXT4)),
    FailoverScenario("arm-failover", Host(ARM64_EXT4), Host(ARMHF_EXT4)),
    ChangesScenario("amd64-changes", Host(DEBIAN_13_CNI, usb=True)),
]
