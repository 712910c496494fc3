#!/usr/bin/env python3
"""A node of the last release ($LAST) returns from a disk image, in a group where its peers store no backups on it."""
import os
import re
from pathlib import Path

from compatibility.machines import CURRENT, restart, skerry, use
from lib import Lan, check, done, own_mounts, sh
from lib.replacing import discard_unique_backup, ledger, run_in, unique_backup_flags, wait_for_copy, wipe, write_replicated_volume

LAST = os.environ["LAST"]
own_mounts()
lan = Lan()
server = lan.machine("server").run("server", node=True)
till = lan.agent(server, "--node-label", "role=db", name="till", executable=LAST)
nodes = {node.name: node for node in (server, till, lan.agent(server, name="office"), lan.agent(server, name="scale"))}
lan.until("all nodes are ready", lambda: all(map(server.is_ready, nodes.values())))
others = [node for node in nodes.values() if node is not till]
Path(till.dir, "code").write_text(code := skerry(server, "replace", "enable", *(node.name for node in others), "--every", "200ms"))
lan.until("the others store their backups on each other", lambda: all(len(ledger(node).get("keepers", [])) == 2 for node in others))
skerry(server, "replace", "enable", *nodes, "--every", "200ms", "--code-file", till.dir + "/code")
write_replicated_volume(server, till)


def write(row):
    """Returns the peers that have it."""
    lan.until("the pod writes a row", lambda: run_in(till, "db", f"echo {row} | tee /data/rows; sync"))
    lan.until("it has two peers", lambda: len(ledger(till).get("keepers", [])) == 2)
    wait_for_copy(till)
    return [nodes[name] for name in ledger(till)["keepers"]]


def return_from_image():
    wipe(till)
    sh("cp", "-aT", till.dir + "/image", till.data)
    use(till, LAST)
    till.start()
    return write("diverged")


for executable in CURRENT, LAST, LAST:
    restart(till, executable)
    write("imaged")
till.lose_power()
sh("cp", "-a", till.data, till.dir + "/image")
till.start()
peers = write("unique")
check(not any(Path(node.data, "agent/estate/kept/till/aside").exists() for node in others), "an upgrade, a rollback and restarts set nothing aside")
check(any("till" not in ledger(peer)["keepers"] for peer in peers), "a peer has no backup on the node")
check(return_from_image() == peers, "the image uses the same peers")
for peer in peers:
    discard_unique_backup(server, peer)

print("the image is from before an upgrade")
restart(till, CURRENT)
peers = write("upgraded")
flags = unique_backup_flags(next(peer for peer in return_from_image() if peer in peers))
wipe(till)
till.run("agent", "--server", server.url, "--replace-code", code, *flags, executable=CURRENT)
check(lan.until("the pod runs", lambda: run_in(till, "db", "cat /data/rows")) == "upgraded", "the printed flags restore the newer backup")

print("an archive is unpacked over the data directory")
for node in nodes.values():
    while "discard-backup" in ledger(node).get("state", ""):
        discard_unique_backup(server, node)
del till.argv[till.argv.index("--replace-code"):]
restart(till, LAST)
write("archived")
till.lose_power()
sh("tar", "-C", till.data, "-cf", till.dir + "/archive", ".")
till.start()
peer = next(peer for peer in write("newer") if "till" not in ledger(peer)["keepers"])
till.lose_power()
listed = Path(peer.data, "agent/estate/kept/till/restore-points")
earlier = set(os.listdir(listed))
sh("tar", "-C", till.data, "-xf", till.dir + "/archive")
till.start()
write("older")
(number,) = set(os.listdir(listed)) - earlier


def printed(pattern):
    events = ("get", "events", "-A", "--field-selector", "reason=BackupRestorePoint", "-o", "jsonpath={..message}")
    return lan.until("an event has the command", lambda: re.search(pattern, server.kubectl(*events)))[1].split()


flags = printed(f"`(--replace till [^`]* {peer.name}:{number})`")
check(f"restore point {peer.name}:{number}" in skerry(peer, "replace", "status"), "the peer lists the restore point")
wipe(till)
till.run("agent", "--server", server.url, "--replace-code", code, *flags, executable=CURRENT)
check(lan.until("the pod runs", lambda: run_in(till, "db", "cat /data/rows")) == "newer", "the printed flags restore it")
server.kubectl(*printed(f"`kubectl ([^`]* {peer.name} [^`]*={number})`"))
lan.until("the printed command discards it", lambda: number not in os.listdir(listed))
done()
