"""What all scenarios do with their machines: boot them, install Skerry and run kubectl."""
import abc
import functools
import json
import shlex
import subprocess
from collections.abc import Callable
from pathlib import Path
from typing import Any

import lan
from machine import Machine
from shop_image import Repository
from waiting import PATIENCE_SECONDS, Failure, eventually, expect, require

DIAGNOSIS = "skerry check-config; busybox ip address; busybox ip route; iptables -S; lsmod; cat /proc/meminfo; dmesg"


class Cluster(abc.ABC):
    """Machines on a LAN. kubectl runs outside the machines, where it costs no emulation."""

    def __init__(self, network: lan.Lan, machines: list[Machine], kubectl: Path) -> None:
        self.lan = network
        self.machines = machines
        self.kubectl_executable = kubectl
        self.kubeconfig = network.work / "kubeconfig"

    @abc.abstractmethod
    def steps(self) -> list[Callable[[], None]]:
        """Each raises Failure unless its checks hold."""

    def kubectl(self, *arguments: str) -> str:
        command = [str(self.kubectl_executable), f"--kubeconfig={self.kubeconfig}", f"--cache-dir={self.lan.work}/cache"]
        try:
            result = subprocess.run([*command, *arguments], capture_output=True, text=True, timeout=300, check=False)
        except subprocess.TimeoutExpired as error:
            raise Failure(str(error)) from error
        require(result.returncode == 0, f"kubectl {shlex.join(arguments)}: {result.stdout}{result.stderr}")
        return result.stdout.strip()

    def get(self, *arguments: str) -> Any:
        return json.loads(self.kubectl("get", "-o", "json", *arguments))

    def install(self, machine: Machine, variables: str, arguments: str) -> None:
        output = machine.shell(f"curl -sfL {lan.RELEASES}/install.sh | SKERRY_RELEASE_URL={lan.RELEASES} "
                               f"INSTALL_SKERRY_TIMEOUT={PATIENCE_SECONDS - 100} {variables} sh -s - {arguments}")
        (self.lan.work / f"{machine.name}.install.log").write_text(output + "\n")
        require("skerry: done" in output, f"install.sh did not finish on {machine.name}: {output}")

    def push_image(self, version: str) -> None:
        # Debian 11's static busybox cannot resolve names without the NSS libraries, which the image lacks.
        donors = [machine for machine in self.machines if machine.host.system.suite != "bullseye"]
        busyboxes = {machine.host.system.arch: machine.disk.busybox for machine in donors}
        eventually(lambda: Repository(self.lan.ca).push(version, busyboxes))

    def machines_boot(self) -> None:
        for machine in self.machines:
            machine.power_on()
        for machine in self.machines:
            machine.wait_for_boot()
            machine.shell(f"echo '{self.lan.ca.read_text()}' >/etc/ssl/certs/ca-certificates.crt && sync")
            controllers = machine.shell("cat /sys/fs/cgroup/cgroup.controllers").split()
            expect(f"memory controller of {machine.name}", "memory" in controllers, machine.host.memory_controller)
            loaded = set(machine.shell("cut -d' ' -f1 /proc/modules").split())
            expect("modules loaded in advance", loaded & {"bridge", "br_netfilter", "overlay", "veth", "vxlan"}, set())
            if machine.host.forward_drop:
                expect("the firewall", machine.shell("iptables -S FORWARD"), "-P FORWARD DROP")
            print("       ", machine.name + ":", machine.shell('. /etc/os-release; echo "$PRETTY_NAME," $(uname -rm)'))

    def save_diagnosis(self) -> None:
        """Writes what helps to explain a failure beside the logs, as far as the machines still answer."""
        sources: dict[str, Callable[[], str]] = {
            "cluster": lambda: self.kubectl("describe", "nodes,pods,pvc,ingresses,applications,sources", "-A"),
            **{machine.name: functools.partial(machine.shell, DIAGNOSIS) for machine in self.machines},
        }
        for name, source in sources.items():
            try:
                text = source()
            except Failure as failure:
                text = str(failure)
            (self.lan.work / f"{name}.state.log").write_text(text + "\n")
