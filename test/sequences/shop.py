"""The machines, disks and bucket of one sequence, and what the test can observe of them."""
import os
import shutil
import subprocess
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, NoReturn, TypeVar

from e2e.ops.backup.s3_server import S3
from lib import IP, SKERRY, Lan, Machine, check, done, ledger, power, sh, synchronous, temp_dir
from lib.versions import other_version

from sequences.generator import Sequence
from sequences.orders import CLAIM, Orders, offsets_in, stateful_set

_T = TypeVar("_T")
PATIENCE_S = float(os.environ.get("PATIENCE", "120"))
_PASSPHRASE = ("--s3-passphrase", "the passphrase of the shop")
_RESTART_S = 5  # As in the systemd unit.


class Shop:
    def __init__(self, sequence: Sequence) -> None:
        self.sequence, self.began = sequence, time.monotonic()
        self.is_synchronous = sequence.storage_class == "synchronous"
        self.has_schedule = sequence.preference == "schedule"
        self.lan, self.dir = Lan(), temp_dir()
        self.bucket = S3(IP, self.dir)
        self.nodes = [self.lan.machine(f"box-{letter}") for letter in "abc"]
        self.servers = self.nodes if sequence.topology == "servers" else [self.lan.machine("office")]
        upgrades = "upgrade" in str(sequence) or "roll-back" in str(sequence)
        self.executables = {machine: other_version("0.7.0") if upgrades else SKERRY for machine in self.lan.machines}
        self.disks = {machine: power.Disk(machine, 512) for machine in self.lan.machines}
        self.orders = Orders(self.nodes)
        self.powered: dict[Machine, float] = {}  # When its service was last started.
        self.blank: set[Machine] = set()
        self.cordoned: set[Machine] = set()
        self.flipped: set[tuple[Machine, str]] = set()  # Damaged orders that no scrub has looked for yet.
        self.trial_volumes: list[str] = []
        self.backup_name = ""
        self.in_backup: set[str] = set()  # Empty if the newest backup is damaged.
        self.in_schedule: set[str] = set()  # Likewise, for the backups of the schedule.
        self.on_peers: set[str] = set()
        self.promised: set[str] = set()  # Orders that a remedy of this round must bring back.
        self.postponed: list[Callable[[], bool]] = []  # Actions that failed during a fault, and must succeed after it.
        self.token = ""

    def install(self) -> None:
        first = self.servers[0]
        self.configure(first, *(["--cluster-init"] if first in self.nodes else []))
        self.boot(first)
        first.wait_ready()
        self.token = first.token() if first in self.nodes else first.join_token()
        for machine in self.nodes:
            if machine != first:
                self.configure(machine, "--server", first.url, "--token", self.token)
                self.boot(machine)
        self.require("set-up", "all machines are ready", self.is_complete)
        if self.sequence.storage_class == "replicated":
            first.skerry("replace", "enable", *(node.name for node in self.nodes), "--every", "1s").check_returncode()
        first.must("POST", ledger.STATEFUL_SETS, stateful_set(self.sequence.storage_class))
        self.require("set-up", "the pod takes an order", self.orders.write)

    def configure(self, machine: Machine, *flags: str) -> None:
        flags += ("--eviction-pressure-transition-period", "5s")  # The default is longer than the test waits.
        if self.has_schedule and machine in self.servers:
            flags += (*self.bucket.flags, *_PASSPHRASE)
        machine.set_up("server" if machine in self.servers else "agent", *flags, node=machine in self.nodes, executable=self.executables[machine])

    def boot(self, machine: Machine) -> None:
        if machine not in self.powered and machine not in self.blank:
            power.plug_in(machine)
            machine.start(wait=False)
            self.powered[machine] = time.monotonic()

    def power_off(self, machine: Machine) -> None:
        if self.powered.pop(machine, None):
            self.disks[machine].cut_power()

    def wipe(self, machine: Machine) -> None:
        self.power_off(machine)
        for entry in Path(machine.data).iterdir():
            if entry.is_dir() and not entry.is_symlink():
                shutil.rmtree(entry)
            else:
                entry.unlink()
        self.sync(machine)
        self.blank.add(machine)

    def free_disk(self, machine: Machine) -> None:
        if Path(machine.data, "ballast").exists():
            machine.free_disk()
            self.sync(machine)

    def sync(self, machine: Machine) -> None:
        """Makes a change by the test survive the next power cut."""
        sh("sync", "-f", machine.data)

    def note(self, text: str) -> None:
        print(f"{time.strftime('%T', time.gmtime())} {time.monotonic() - self.began:4.0f} s  {text}", flush=True)

    def wait(self, holds: Callable[[], _T], seconds: float = PATIENCE_S) -> _T:
        """Like poll(), and meanwhile restarts services that have exited."""
        end = time.monotonic() + seconds
        while not (result := holds()) and time.monotonic() < end:
            time.sleep(0.5)
            for machine, started in self.powered.items():
                if not machine.alive() and time.monotonic() > started + _RESTART_S:
                    machine.start(wait=False)
                    self.powered[machine] = time.monotonic()
        return result

    def require(self, kind: str, text: str, holds: Callable[[], object]) -> None:
        if not self.wait(holds):
            self.fail(kind, "timed out waiting until " + text)

    def fail(self, kind: str, text: str) -> NoReturn:
        check(False, f"[{kind}] {text}")
        print(self.conditions(), self.kubectl("get", "nodes,pods,pvc,pv,events", "-A", "-o", "wide").stdout, self.kubectl("get", "pv", "-o", "yaml").stdout, sep="\n")
        for machine in self.lan.machines:
            print(f"---- {machine.name}", {str(image): sorted(offsets_in(image)) for image in self.images(machine)}, machine.tail(12000), sep="\n")
        done()

    def ready_server(self) -> Machine | None:
        return next((server for server in self.servers if server.alive() and server.ask("GET", "/readyz", timeout=3)[0] == 200), None)

    def server(self) -> Machine:
        return self.ready_server() or max(self.servers, key=Machine.alive)

    def is_complete(self) -> bool:
        server = self.server()
        return (all(one.alive() and one.ask("GET", "/readyz")[0] == 200 for one in self.servers)
                and all(node.alive() and server.is_ready(node) for node in self.nodes)
                and (len(self.servers) == 1 or sum(bool({"voter", "leader"} & set(map(str.lower, row))) for row in server.members()) == 3))

    def has_disk_pressure(self) -> bool:
        return any(one["type"] == "DiskPressure" and one["status"] == "True"
                   for node in self.get("/api/v1/nodes").get("items", []) for one in node["status"]["conditions"])

    def command(self, *argv: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(["timeout", "150", *argv], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)

    def succeeds(self, ended: subprocess.CompletedProcess[str]) -> bool:
        self.note(f"  exit code {ended.returncode}: {ended.stdout.strip()[-700:]}")
        return ended.returncode == 0

    def kubectl(self, *argv: str) -> subprocess.CompletedProcess[str]:
        return self.command(*self.server().command(*argv))

    def backup(self, *argv: str) -> subprocess.CompletedProcess[str]:
        server = self.server()
        return self.command(*server.inside, SKERRY, "backup", *argv, "--config", "/dev/null", "--kubeconfig", server.kubeconfig,
                            *self.bucket.flags, *_PASSPHRASE)

    def get(self, path: str) -> Any:
        """Empty without a quorum, because answers may then be stale."""
        server = self.ready_server()
        code, found = server.ask("GET", path) if server else (0, {})
        return found if code == 200 else {}

    def claim(self) -> Any:
        return self.get(f"{synchronous.CLAIMS}/{CLAIM}")

    def conditions(self) -> dict[str, str]:
        """The messages of the claim's true conditions."""
        return {one["type"]: one.get("message", "") for one in self.claim().get("status", {}).get("conditions", []) if one["status"] == "True"}

    def unique_backup(self) -> tuple[Machine, str] | None:
        """A node that reports a backup that is set aside, and its line of `skerry replace status`."""
        if self.sequence.storage_class != "replicated":
            return None
        lines = self.server().skerry("replace", "status").stdout.splitlines()
        return next(((node, line) for node in self.nodes for line in lines if f"--replace {node.name} --replace-from" in line), None)

    def images(self, machine: Machine) -> list[Path]:
        """Of the claim's present and former volumes, including copies that are set aside."""
        found = [Path(directory, name) for directory, _, names in os.walk(machine.data + "/storage") for name in names if name.endswith(".img")]
        return sorted(image for image in found if not any(volume in str(image) for volume in self.trial_volumes))

    def on_disks(self, machines: list[Machine]) -> set[str]:
        return {order for machine in machines for image in self.images(machine) for order in offsets_in(image)}
