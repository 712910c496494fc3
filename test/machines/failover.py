"""The steps of the scenario in which a synchronous volume moves between a new and an old system."""
import contextlib
import http.client
import itertools
import re
import secrets
import subprocess
import threading
from collections.abc import Callable, Iterator
from pathlib import Path

import lan
from cluster import Cluster
from machine import Machine
from waiting import Failure, eventually, expect, require

WORKLOAD = Path(__file__).resolve().parent / "ledger.yaml"
RECORDS_PER_MACHINE = 30


def host_executable(dist: Path) -> Path:
    return dist / ("skerry-linux-" + subprocess.check_output(["dpkg", "--print-architecture"], text=True).strip())


def ask_ledger(machine: Machine, query: str = "") -> list[str]:
    try:
        with contextlib.closing(http.client.HTTPConnection(machine.address, 8080, timeout=20)) as connection:
            connection.request("GET", "/" + query)
            return connection.getresponse().read().decode(errors="replace").replace("\0", " ").split()
    except (OSError, http.client.HTTPException) as error:
        raise Failure(f"the ledger on {machine.name}: {error}") from error


class FailoverCluster(Cluster):
    """Two agents. The server has to outlive both, and runs on the host to save a third emulator."""

    def __init__(self, network: lan.Lan, machines: list[Machine], kubectl: Path, skerry: Path) -> None:
        super().__init__(network, machines, kubectl)
        self.new, self.old = machines
        self.skerry = skerry
        self.token = secrets.token_hex(16)
        self.numbers = itertools.count()
        self.acknowledged: list[str] = []

    def steps(self) -> list[Callable[[], None]]:
        return [self.server_starts, self.machines_boot, self.volume_is_created_on_new_system, self.old_system_gets_a_copy,
                self.volume_fails_over_to_old_system, self.new_system_catches_up, self.volume_fails_back]

    def join(self, machine: Machine) -> None:
        kernel = machine.shell("uname -r")
        require(re.fullmatch(machine.host.system.kernel_pattern, kernel), f"{machine.name} runs the kernel {kernel}")
        self.install(machine, f"SKERRY_URL=https://{lan.ROUTER}:6443 SKERRY_TOKEN={self.token}", "")

    def write_record(self, machine: Machine) -> None:
        record = f"record-{next(self.numbers)}"
        expect(f"the answer of {machine.name}", ask_ledger(machine, "?" + record), [record])
        self.acknowledged.append(record)

    @contextlib.contextmanager
    def writing_to(self, machine: Machine) -> Iterator[None]:
        stop = threading.Event()

        def write() -> None:
            while not stop.wait(0.05):
                with contextlib.suppress(Failure):
                    self.write_record(machine)

        writer = threading.Thread(target=write)
        writer.start()
        try:
            yield
        finally:
            stop.set()
            writer.join()

    def expect_replicated(self) -> None:
        conditions = self.get("pvc", "ledger")["status"].get("conditions", [])
        true = [condition["type"] for condition in conditions if condition["status"] == "True"]
        require(true == ["Replicated"], f"the claim has the conditions {conditions}")

    def fail_over(self, source: Machine, target: Machine) -> None:
        wanted = len(self.acknowledged) + RECORDS_PER_MACHINE
        with self.writing_to(source):
            eventually(lambda: require(len(self.acknowledged) >= wanted, f"{source.name} acknowledges too few records"))
            eventually(self.expect_replicated)
            source.cut_power()
        stored = eventually(lambda: ask_ledger(target))
        expect(f"acknowledged records that {target.name} lacks", sorted(set(self.acknowledged) - set(stored)), [])
        print(f"        {target.name} has all {len(self.acknowledged)} acknowledged records")
        eventually(lambda: self.write_record(target))
        expect(f"file system errors on {target.name}", target.shell("dmesg | grep 'EXT4-fs error' || true"), "")

    def server_starts(self) -> None:
        directory = self.lan.work / "server"
        self.lan.start("server", self.skerry, "server", "--disable-agent", "--config=/dev/null", f"--node-ip={lan.ROUTER}",
                       f"--data-dir={directory}/data", f"--run-dir={directory}/run", f"--token={self.token}",
                       f"--write-kubeconfig={self.kubeconfig}")
        self.push_image("v1")
        eventually(lambda: self.kubectl("apply", "-f", str(WORKLOAD)))

    def volume_is_created_on_new_system(self) -> None:
        self.join(self.new)
        eventually(lambda: self.write_record(self.new))

    def old_system_gets_a_copy(self) -> None:
        self.join(self.old)
        eventually(self.expect_replicated)

    def volume_fails_over_to_old_system(self) -> None:
        self.fail_over(self.new, self.old)

    def new_system_catches_up(self) -> None:
        self.new.power_on()
        self.new.wait_for_boot()
        eventually(self.expect_replicated)

    def volume_fails_back(self) -> None:
        self.fail_over(self.old, self.new)
