#!/usr/bin/env python3
"""A server that is rolled back to the last release ($LAST) accepts nodes that were down while their backups were enabled again."""
import os
from pathlib import Path

from compatibility.machines import CURRENT, restart, skerry, use
from lib import Lan, done, own_mounts
from lib.replacing import reported_identity

LAST = os.environ["LAST"]
own_mounts()
lan = Lan()
server = lan.machine("server").run("server")
nodes = [lan.agent(server, name=name) for name in ("new", "new-lost")] + [lan.agent(server, name=name, executable=LAST) for name in ("old", "old-lost")]
lan.until("all nodes are ready", lambda: all(map(server.is_ready, nodes)))
GROUP = (*(node.name for node in nodes), "--every", "200ms")
code = Path(server.dir, "code")
server.skerry("replace", "enable", *GROUP).check_returncode()
server.skerry("snapshot", "save", "other-code").check_returncode()
code.write_text(server.skerry("replace", "enable", *GROUP).stdout)


def have_backups(*members):
    def has_backup(node):
        annotations = server.must("GET", "/api/v1/nodes/" + node.name)["metadata"]["annotations"]
        return "kept by" in str(annotations) and annotations["skerry.io/swap"] in Path(node.data, "agent/estate/holding.json").read_text()
    lan.until("the nodes have backups", lambda: all(map(has_backup, members)))


def enable_and_roll_back():
    server.skerry("replace", "enable", *GROUP, "--code-file", str(code)).check_returncode()
    restart(server, LAST)
    for node in nodes:
        request = Path(node.data, "agent/renew-certificates")
        request.touch()
        node.start()
        lan.until(f"node {node.name} renews its certificates", lambda node=node, request=request: not request.exists() and server.is_ready(node))
        node.stop()


have_backups(*nodes)
for node in nodes:
    node.stop()
print("the code is changed and changed back, and two records are lost")
server.skerry("replace", "enable", *GROUP).check_returncode()
for name in "new-lost", "old-lost":
    server.must("DELETE", f"/api/v1/namespaces/kube-system/secrets/{name}.swap.skerry")
enable_and_roll_back()

print("the datastore returns to a time before the code")
server.stop()
server.skerry("snapshot", "restore", "other-code").check_returncode()
use(server, CURRENT)
server.start()
enable_and_roll_back()

print("the last release issues a lower identity than the Node still reports")
pair = nodes[:2]
for node in pair:
    node.start()
    lan.until("the node reports its identity", lambda node=node: reported_identity(server, node))
have_backups(*pair)
for node in pair:
    restart(node, LAST)
    skerry(server, "replace", "disable", node.name)
    lan.until("it is disabled", lambda node=node: not Path(node.data, "agent/estate/kept").exists())
skerry(server, "replace", "enable", "new", "new-lost", "--every", "200ms", "--code-file", str(code))
lan.until("its peer has its backup", Path(pair[1].data, "agent/estate/kept/new/head").exists)
restart(server, CURRENT)
pair[0].lose_power()
spare = lan.machine("new").run("agent", "--server", server.url, "--replace", "new", "--replace-code-file", str(code), executable=LAST)
lan.until("a replacement is accepted", lambda: spare.host in str(server.must("GET", "/api/v1/nodes/new")["status"]["addresses"]))
done()
