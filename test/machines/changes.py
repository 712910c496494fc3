"""One machine whose cable, lease, host name and USB stick change. Nobody helps it to recover."""
import shlex
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

import lan
from cluster import Cluster
from machine import Machine
from waiting import Failure, eventually, expect, require

WORKLOAD = Path(__file__).with_name("radio.yaml")
PROBE_FAILURE_SECONDS = 20  # Twice as long as its liveness probe takes to kill `home`.


class ChangingMachine(Cluster):
    def __init__(self, network: lan.Lan, machines: list[Machine], kubectl: Path) -> None:
        super().__init__(network, machines, kubectl)
        self.machine = machines[0]
        self.sticks = 0

    def steps(self) -> list[Callable[[], None]]:
        return [self.machines_boot, self.workload_starts, self.cable_is_pulled, self.lease_changes, self.stick_is_replugged,
                self.boots_before_the_router_with_another_host_name, self.shuts_down_without_a_timeout]

    def kubectl(self, *arguments: str) -> str:
        """On the machine, because it is often unreachable."""
        return self.machine.shell(shlex.join(["skerry", "kubectl", *arguments]))

    def set_cable(self, plugged: bool) -> None:
        self.machine.qmp("set_link", {"name": "lan", "up": plugged})

    def plug_stick(self) -> None:
        self.machine.shell("udevadm trigger --action=add -s pci")  # To save time, the boot leaves out the USB controller.
        self.sticks += 1
        name = f"stick{self.sticks}"
        self.machine.qmp("chardev-add", {"id": name, "backend": {"type": "file", "data": {"out": str(self.lan.work / name)}}})
        self.machine.qmp("device_add", {"driver": "usb-serial", "id": name, "chardev": name, "serial": "radio", "always-plugged": True})

    def restarts(self) -> int:
        return int(self.get("pod", "home")["status"]["containerStatuses"][0]["restartCount"])

    def wait_for_workload(self) -> None:
        received = self.lan.work / f"stick{self.sticks}"
        before = received.stat().st_size
        eventually(lambda: require(received.stat().st_size > before, "the pod does not write to the stick"))
        eventually(lambda: self.kubectl("exec", "client", "--", "sh", "-c", "nc -w 10 kubernetes.default.svc.cluster.local 443 -e sleep 0"))

    def expect_no_address(self) -> None:
        require("192.168.77." not in self.machine.shell("busybox ip address"), "the machine still has its address")

    def wait_for_address(self, number: int) -> None:
        eventually(lambda: expect("the pod's address", self.get("pod", "home")["status"]["podIP"], lan.address(number)))
        eventually(lambda: self.kubectl("exec", "client", "--", "/bin/busybox", "ping", "-c", "1", "-I", "net1", lan.ROUTER))
        self.wait_for_workload()

    def workload_starts(self) -> None:
        self.push_image("v1")
        self.plug_stick()
        stick = eventually(lambda: self.machine.shell("ls /dev/serial/by-id/*"))
        self.install(self.machine, "", "server")
        workload = WORKLOAD.read_text().replace("STICK", stick).replace("UPLINK", self.machine.shell("ls /sys/class/net | grep ^e"))
        self.machine.shell(f"echo {shlex.quote(workload)} | skerry kubectl apply -f -")
        self.wait_for_workload()
        self.kubectl("exec", "home", "--", "sh", "-c", "echo kept >/data/note; sync")

    def cable_is_pulled(self) -> None:
        self.set_cable(False)
        eventually(self.expect_no_address)
        time.sleep(PROBE_FAILURE_SECONDS)
        self.wait_for_workload()
        expect("restarts", self.restarts(), 0)

    def lease_changes(self) -> None:
        self.lan.stop_dnsmasq()
        self.lan.start_dnsmasq(address_offset=50)
        self.set_cable(True)
        self.wait_for_address(51)
        time.sleep(PROBE_FAILURE_SECONDS)
        expect("restarts", self.restarts(), 0)

    def stick_is_replugged(self) -> None:
        self.machine.qmp("device_del", {"id": f"stick{self.sticks}"})
        eventually(lambda: self.machine.shell("! ls /dev/serial/by-id/*"))
        self.plug_stick()
        self.wait_for_workload()

    def boots_before_the_router_with_another_host_name(self) -> None:
        self.machine.cut_power()
        self.lan.stop_dnsmasq()
        self.machine.host_name = "shop-7"
        self.machine.power_on()
        self.machine.wait_for_boot()
        self.plug_stick()
        self.expect_no_address()
        self.wait_for_workload()
        expect("the host name", self.machine.shell("hostname"), "shop-7")
        expect("the nodes", self.kubectl("get", "nodes", "-o", "name"), "node/server")
        expect("the volume", self.kubectl("exec", "home", "--", "cat", "/data/note"), "kept")
        self.lan.start_dnsmasq()
        self.wait_for_address(1)

    def shuts_down_without_a_timeout(self) -> None:
        assert self.machine.qemu
        self.machine.shell("systemd-run --on-active=1 --timer-property=AccuracySec=1s systemctl poweroff")
        try:
            self.machine.qemu.wait(85)
        except subprocess.TimeoutExpired as error:
            raise Failure("the shutdown waits for systemd's timeout of 90 s") from error
