#!/usr/bin/env python3
"""An agent's last copy survives a drain, a scripted uninstall and a replacement by recovery code (docs/operate/maintenance.md)."""
import os
import re
import shutil
from pathlib import Path

from lib import SKERRY, Lan, check, done, own_mounts, sh, synchronous
from lib.replacing import CLAIM, NODES, PODS, ledger, refused, run_in, start_pod

synchronous.require_kernel()
own_mounts()
lan = Lan()
server = lan.machine("server").run("server")
till, office = (lan.agent(server, name=name) for name in ("till", "office"))
lan.until("both nodes are ready", lambda: server.is_ready(till) and server.is_ready(office))
server.must("POST", synchronous.CLAIMS, synchronous.claim("data"))
start_pod(server, "db", "true", {"kubernetes.io/hostname": "till"}, claim="data")
lan.until("the pod runs with two copies", lambda: run_in(till, "db", "echo up") and len(synchronous.in_sync(server, "data")) == 2)
volume = synchronous.volume_of(server, "data")
code = server.skerry("replace", "enable", "till", "office", "--every", "500ms").stdout.strip()
lan.until("till has a backup", lambda: "kept by office" in ledger(till).get("state", ""))
BY_CODE = ["agent", "--server", server.url, "--replace", "till", "--replace-code", code]
LAST_COPY = "Node till has the last in-sync copy of claim default/data"


def eviction():
    return server.ask("POST", PODS + "/db/eviction?dryRun=All", {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "db"}})[0]


def uninstall(machine, *flags):
    ended = sh(*machine.inside, SKERRY, "uninstall", *machine.own, "--config", "/dev/null", "--node-name", machine.name,
               "--log-dir", machine.dir + "/log", *flags)
    machine.kill()
    check(not os.path.exists(machine.data + "/agent/identity.json"), "a script uninstalls " + machine.name)
    return ended.stdout + ended.stderr


def join_again(machine):
    server.must("DELETE", f"/api/v1/namespaces/kube-system/secrets/{machine.name}.node-password.skerry")
    machine.start()


def has_order(machine):
    return run_in(machine, "db", "cat /data/order") == "sold"


def loss_command():
    return re.search("`kubectl (annotate [^`]*)`", str(server.must("GET", CLAIM)["status"]))


def spare_for_till():
    spare = lan.machine("till")
    sh(*spare.inside, "ip", "rule", "add", "ipproto", "tcp", "dport", "10600-10999", "blackhole")  # Its copy stays the last.
    return spare


server.kubectl("cordon", "till")
lan.until("the node may be drained", lambda: eviction() == 201)
lan.cut(office)
check(eviction() == 429, "but not a moment after the other copy's death")
server.kubectl("uncordon", "till")
lan.until("a write reaches only till", lambda: run_in(till, "db", "echo sold >/data/order && sync -f /data && echo synced"))

said = uninstall(till)
check(LAST_COPY in said and "kept " + synchronous.copy_directory(till, volume) in said, "it names the last copy and its place")
join_again(till)
lan.until("the data is back once the host has joined again", lambda: has_order(till))
till.lose_power()
check(f"kept {office.data}/agent/estate/kept/till" in uninstall(office), "the last backup of a dead node stays too")
lan.heal()
join_again(office)

spare = spare_for_till()
refused(spare, "a replacement by recovery code is refused", LAST_COPY, *BY_CODE)
check(not os.path.exists(spare.data + "/agent/mirror.db"), "before anything is restored")
lan.cut(spare, server)
spare.start()
lan.until("offline it continues with a warning", lambda: "keep the old host's disk" in Path(spare.log).read_text())
lan.heal()
lan.until("the claim waits for its data", loss_command)
spare.lose_power()
shutil.rmtree(synchronous.copy_directory(spare, volume))
sh("cp", "-a", synchronous.copy_directory(till, volume), synchronous.copy_directory(spare, volume))
spare.start()
lan.until("which comes back from the old disk", lambda: has_order(spare) and not loss_command())

spare.lose_power()
server.must("DELETE", NODES + "/till")
second = spare_for_till()
refused(second, "deleting the Node does not bypass the check", "The deleted node till has the last in-sync copy", *BY_CODE)
spare.start()
lan.until("its host can still bring the data back", lambda: server.is_ready(spare) and not loss_command())
spare.lose_power()
server.must("DELETE", NODES + "/till")
server.kubectl(*lan.until("the claim offers to give up the data", loss_command)[1].split())
lan.until("it continues from the stale copy", lambda: synchronous.in_sync(server, "data") == {"office"})
second.start()
lan.until("then the replacement is not refused", lambda: "this host has replaced the node" in Path(second.log).read_text())
check("keep the old host's disk" in Path(second.log).read_text(), "but the server does not approve a request that it cannot verify")

note = Path(second.data, "agent/local-path/note")
note.parent.mkdir()
note.touch()
uninstall(second, "--default-local-storage-path", str(note.parent))
check(note.exists(), "a storage directory stays even inside a directory that is removed")
done()
