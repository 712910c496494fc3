"""Helpers of the tests that replace failed machines."""
import json
import os
import re
import secrets
from pathlib import Path
from typing import Any

from lib import SKERRY, Machine, check, poll, sh

MAPS, PODS, NODES = "/api/v1/namespaces/default/configmaps", "/api/v1/namespaces/default/pods", "/api/v1/nodes"
CLAIM = "/api/v1/namespaces/default/persistentvolumeclaims/data"


def refused(machine: Machine, what: str, message: str, kind: str, *flags: str) -> None:
    """The machine exits with an error that contains `message`."""
    Path(machine.log).write_text("")
    machine.run(kind, *flags, wait=False, node=True)
    poll(lambda: not machine.alive())
    check(not machine.alive() and machine.process.returncode != 0 and message in machine.tail(), f"{what}: {machine.tail(250).splitlines()[-1:]}")


def retires(machine: Machine) -> str:
    """Returns its log, which is then emptied."""
    machine.lan.until(machine.name + " exits because it was replaced", lambda: not machine.alive() and "this host was replaced" in machine.tail(400))
    check(len(sh(*machine.inside, SKERRY, "ps", *machine.own, check=False).stdout.splitlines()) <= 1, "and runs no pod")
    log = Path(machine.log).read_text()
    Path(machine.log).write_text("")
    return log


def wipe(machine: Machine) -> None:
    machine.lose_power()
    os.rename(machine.data, machine.data + "-" + secrets.token_hex(4))
    os.mkdir(machine.data)


def addresses(server: Machine) -> dict[str, str]:
    """Of the members, by name."""
    code, answer = server.ask("GET", "/v1-skerry/members")
    return {member["name"]: member["address"].split(":")[0] for member in answer["members"]} if code == 200 else {}


def start_pod(server: Machine, name: str, script: str, selector: dict[str, str], claim: str = "") -> None:
    container: dict[str, object] = {"name": "main", "image": "skerry.local/busybox:1", "command": ["sh", "-c", script + "; exec sleep 9999"]}
    spec: dict[str, object] = {"containers": [container], "nodeSelector": selector, "terminationGracePeriodSeconds": 0}
    if claim:
        container["volumeMounts"] = [{"name": claim, "mountPath": "/" + claim}]
        spec["volumes"] = [{"name": claim, "persistentVolumeClaim": {"claimName": claim}}]
    server.lan.until(f"pod {name} is created", lambda: server.ask("POST", PODS, {"metadata": {"name": name}, "spec": spec})[0] in (201, 409))


def run_in(machine: Machine, pod: str, script: str) -> str:
    """Returns what it prints, or nothing if it fails."""
    ran = sh(*machine.inside, SKERRY, "exec", *machine.own, pod, "--", "sh", "-c", script, check=False, timeout=120)
    return ran.stdout.strip() if ran.returncode == 0 else ""


def ledger(server: Machine) -> Any:
    path = server.data + "/agent/estate/ledger.json"
    return json.loads(Path(path).read_text()) if os.path.exists(path) else {}


def wait_for_copy(server: Machine) -> None:
    """A copy that begins after the next one has ended contains everything that was written so far."""
    def generation() -> object:
        return next((part["chunks"] for part in ledger(server).get("parts", {}).values() if "claim" in part), None)

    def copy_once() -> None:
        before = generation()
        server.lan.until("the pod writes", lambda: run_in(server, "db", "echo $RANDOM | tee -a /data/mark; sync"))
        server.lan.until("its volume is copied", lambda: generation() != before)
    copy_once()
    copy_once()


def write_replicated_volume(server: Machine, node: Machine) -> str:
    """Starts the pod `db` on the node with the label role=db. Returns the content of its /data/rows once that is copied."""
    server.must("POST", CLAIM.removesuffix("/data"), {"metadata": {"name": "data"}, "spec": {
        "storageClassName": "replicated", "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "16Mi"}}}})
    start_pod(server, "db", "test -e /data/rows || { echo $RANDOM$RANDOM >/data/rows; sync; }", {"role": "db"}, claim="data")
    rows = server.lan.until(f"a pod on {node.name} has written to its volume", lambda: run_in(node, "db", "cat /data/rows"))
    wait_for_copy(node)
    server.lan.until("the claim reports no missing copy", lambda: not server.must("GET", CLAIM)["status"].get("conditions"))
    return rows


def backup_causes(server: Machine) -> set[str]:
    """The faults of node backups that `skerry status` reports, without the prefix of their reasons."""
    return set(re.findall('"NodeBackup([A-Za-z]+)"', server.skerry("status", "-o", "json").stdout))


def reported_identity(server: Machine, node: Machine) -> str:
    return str(server.must("GET", f"{NODES}/{node.name}")["metadata"]["annotations"].get("skerry.io/backup-identity", ""))


def enable_while_down(server: Machine, stopped: Machine, *arguments: str) -> None:
    """Enables node backups as if the server had already noticed that a stopped node is unreachable."""
    server.patch(f"{NODES}/{stopped.name}/status", {"status": {"conditions": [{"type": "Ready", "status": "Unknown"}]}})
    server.skerry("replace", "enable", *arguments).check_returncode()


def _unique_backup_remedy(node: Machine, start: str) -> list[str]:
    found = node.lan.until("a peer's backup is kept and reported", lambda: re.findall(f"`({start} [^`]+)`", ledger(node).get("state", "")))
    return str(found[0]).split()


def unique_backup_flags(node: Machine) -> list[str]:
    """The flags that the node prints for going back to a backup whose data it lacks."""
    return _unique_backup_remedy(node, "--replace")


def discard_unique_backup(server: Machine, node: Machine) -> None:
    command = _unique_backup_remedy(node, "kubectl")
    server.kubectl(*command[1:])
    node.lan.until("after the printed command, it is no longer reported", lambda: command[-1] not in ledger(node)["state"])


def discard_unique_backups(server: Machine, node: Machine) -> None:
    """A power cut between the commits to two peers leaves each of them with another backup."""
    discard_unique_backup(server, node)
    while "discard-backup" in ledger(node)["state"]:
        discard_unique_backup(server, node)
