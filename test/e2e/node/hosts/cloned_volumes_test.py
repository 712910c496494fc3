#!/usr/bin/env python3
"""The clone of an agent with a synchronous volume and node backups starts while the server is down."""
import json
from pathlib import Path

from lib import Lan, check, done, sh, synchronous
from lib.replacing import ledger, run_in, start_pod

synchronous.require_kernel()
lan = Lan()
server = lan.machine().run("server")
original, *peers = nodes = [lan.agent(server) for _ in range(3)]
lan.until("the nodes are ready", lambda: all(map(server.is_ready, nodes)))
check(server.skerry("replace", "enable", *(node.name for node in nodes), "--every", "10s").returncode == 0, "they back each other up")
server.must("POST", synchronous.CLAIMS, synchronous.claim("data"))
start_pod(server, "db", "true", {"kubernetes.io/hostname": original.name}, claim="data")
lan.until("the pod writes", lambda: run_in(original, "db", "touch /untouched /data/old; sync; echo written"))
lan.until("there are three copies and a backup", lambda: len(synchronous.in_sync(server, "data")) == 3 and ledger(original).get("keepers"))

server.stop()
original.stop()
clone = lan.machine(original.name)
sh("cp", "-ax", original.data + "/.", clone.data)
original.start()


def noted_addresses():
    return {json.loads(Path(peer.data, "agent/estate/kept", original.name, "note.json").read_text())["address"] for peer in peers}


def writes():
    return run_in(original, "db", "echo new | dd of=/data/new conv=fsync 2>/dev/null && ls /untouched") == "/untouched"


lan.until("the original writes without the server", writes)
clone.run("agent", "--server", server.url)
lan.until("the clone greets the backup peers", lambda: clone.host in noted_addresses())
lan.until("they return to the original", lambda: noted_addresses() == {original.host})
check(any("__replicate" in synchronous.arguments(pid) for pid in synchronous.processes(clone)), "the clone runs its copy of the volume")
check(not run_in(clone, "db", "echo runs"), "but its pod does not get the volume")
check(writes(), "the original's container still writes")

original.stop()  # Its pod and its copy continue, as during an upgrade.
server.start()
lan.until("without an objection, the clone acts as the node", lambda: "a clone of this node's disk" in server.kubectl("get", "events"))
check(len(synchronous.in_sync(server, "data")) == 3 and writes(), "but it does not take the volume")

clone.stop()  # On one kernel, its killall would follow the copied process IDs to the original's pod.
original.start()
peers[0].stop()
clone = lan.machine(peers[0].name)
sh("cp", "-ax", peers[0].data + "/.", clone.data)
lan.until("the pod writes again", lambda: run_in(original, "db", "echo only-after-the-copy >/data/late; sync; echo written"))
clone.run("agent", "--server", server.url)
image = Path(synchronous.copy_directory(clone, synchronous.volume_of(server, "data")), "data.img")
# The copy of a running machine can be set aside first, so for a moment there is no image.
lan.until("the clone of a secondary catches up when it records its address", lambda: sh("grep", "-qaF", "only-after-the-copy", str(image), check=False).returncode == 0)
check(synchronous.primary(server, "data", nodes) is original and writes(), "it does not replace the primary")
done()
