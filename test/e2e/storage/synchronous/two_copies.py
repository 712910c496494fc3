"""A server and two agents, whose disks can lose power, with a database on a synchronous volume."""
from collections.abc import Callable
from typing import Any

from lib import Lan, Machine, ledger, own_mounts, power, require, synchronous


class TwoCopies:
    def __init__(self, *server_flags: str, parameters: dict[str, str] | None = None) -> None:
        synchronous.require_kernel()
        own_mounts()
        self.lan = Lan()
        self.api = self.lan.machine("server").run("server", *server_flags)
        self.machines = [self.lan.machine(name) for name in ("till-1", "till-2")]
        self.disks = {machine: power.Disk(machine, 512) for machine in self.machines}
        for machine in self.machines:
            machine.run("agent", "--server", self.api.url, "--token", self.api.join_token(), "--images-dir", ledger.image_dir())
        self.lan.until("both nodes are ready", lambda: all(self.api.is_ready(machine) for machine in self.machines))
        self.db = ledger.Ledger("sqlite", self.machines)
        if parameters:
            self.api.must("POST", "/apis/storage.k8s.io/v1/storageclasses", {
                "metadata": {"name": "custom"}, "provisioner": "synchronous.skerry.io", "volumeBindingMode": "WaitForFirstConsumer", "parameters": parameters})
        self.api.must("POST", ledger.STATEFUL_SETS, self.db.stateful_set("custom" if parameters else "synchronous"))

    def explain(self) -> str:
        return self.api.explain() + self.lan.explain() + self.api.kubectl("describe", "pv,pvc,backupschedules", check=False)

    def until(self, text: str, holds: Callable[[], Any]) -> Any:
        return require(text, holds, explain=self.explain)

    def whole(self) -> tuple[Machine, Machine]:
        """Returns the primary and the secondary."""
        self.until("both copies are in sync", lambda: len(synchronous.in_sync(self.api, self.db.claim)) == 2)
        primary = self.until("one is the primary", lambda: synchronous.primary(self.api, self.db.claim, self.machines))
        return primary, next(machine for machine in self.machines if machine != primary)

    def in_pod(self, script: str) -> str:
        return self.api.kubectl("exec", self.db.pod, "--", "sh", "-c", script).strip()
