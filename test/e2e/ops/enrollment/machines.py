"""A hub, and blank machines on one switch that all start with the same flags."""
import importlib
import json
import os
import re
from typing import Any

from lib import IMAGES, IP, SKERRY, Lan, sh, temp_dir

fleet: Any = importlib.import_module("e2e.delivery.fleet.fleet")  # It has no type annotations.

MENU = {"name": "menu", "path": "menu"}
SECRETS = "/api/v1/namespaces/skerry-site-secrets/secrets"


def mac(number: int) -> str:
    return f"02:00:00:00:aa:{number:02x}"


class Office(fleet.Hub):  # type: ignore[misc]
    """`layout` is its fleet.yaml. Change it, and call commit()."""

    def __init__(self, layout: dict[str, Any], files: dict[str, str] | None = None, flags: tuple[str, ...] = ()) -> None:
        self.lan: Any = Lan()
        self.sites, self.layout, directory = self.lan.machines, {"applications": [MENU], **layout}, temp_dir()
        self.git = fleet.GitServer(directory + "/git")
        first = {"fleet.yaml": json.dumps(self.layout), "menu/menu.yaml": fleet.config_map("menu", "${site.labels.kind:=none}")}
        self.revision = self.git.commit(first | (files or {}))[:12]
        fleet.Server.__init__(self, "--gitops", self.git.url(), *flags, net=False, data=directory)
        self.reaches("Complete")
        self.must("POST", "/api/v1/namespaces", {"metadata": {"name": "skerry-site-secrets"}})
        self.image = ["--enroll", f"https://{IP}:7443", "--hub-ca-hash", self.do("machines", "ca-hash")]
        self.with_token = ["--enroll-token", self.do("machines", "token")]

    def commit(self) -> None:
        self.push({"fleet.yaml": json.dumps(self.layout)})

    def blank(self, number: int, *flags: str, node: bool = False) -> Any:
        """A machine with mac(number) that is switched off."""
        machine = self.lan.machine(f"machine-{number}")
        sh("ip", "-n", machine.net_name, "link", "set", "eth0", "address", mac(number))
        machine.kind, machine.node = "server", node
        machine.argv = [*machine.inside, SKERRY, "server", *machine.own, "--config", os.devnull, "--log-dir", machine.dir + "/log",
                        "--resolv-conf", os.devnull, "--write-kubeconfig", machine.kubeconfig, "--hub-heartbeat", "2s", "--tpm", "off",
                        *(["--images-dir", IMAGES] if node else ["--disable-agent"]), *self.image, *flags]
        return machine

    def plug_in(self, number: int, *flags: str, node: bool = False) -> Any:
        machine = self.blank(number, *flags, node=node)
        machine.start(wait=False)
        return machine

    def machines(self) -> list[dict[str, Any]]:
        code, answer = self.admin("GET", "/v1-skerry/hub/machines")
        return list(answer["items"]) if code == 200 else []

    def shows(self, number: int, state: str, words: str = "") -> Any:
        def row() -> Any:
            return next((one for one in self.machines()
                         if mac(number) in one.get("macs", []) and one["state"] == state and words in one.get("message", "")), None)
        return self.until(f"machine {number} is {state} {words}", row)

    def notes(self, words: str) -> Any:
        return self.until("the hub notes: " + words, lambda: next((note for note in self.status().get("notes", []) if words in note), None))

    def refusal(self, *words: str) -> str:
        try:
            self.do(*words)
        except RuntimeError as error:
            return str(error)
        return ""

    def set_secret(self, name: str, data: dict[str, str]) -> None:
        secret = {"metadata": {"name": name}, "stringData": data}
        if self.admin("POST", SECRETS, secret)[0] != 201:
            self.must("PUT", f"{SECRETS}/{name}", secret)

    def explain(self) -> str:
        return json.dumps(self.machines()) + str(super().explain())


def remedy(message: str, command: str) -> list[str]:
    """The arguments of that command in a message."""
    return str(re.findall(f"`{command} ([^`]*)`", message)[0]).split()


def menu_at(machine: Any) -> str:
    code, found = machine.ask("GET", "/api/v1/namespaces/default/configmaps/menu")
    return str(found["data"]["text"]) if code == 200 else ""
