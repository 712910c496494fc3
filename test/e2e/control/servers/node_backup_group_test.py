#!/usr/bin/env python3
"""While a node is dead, no change of its backup group takes away the only copy of its volume."""
from pathlib import Path

from lib import Lan, check, done, own_mounts
from lib.faults import unreadable
from lib.replacing import backup_causes, enable_while_down, run_in, wait_for_copy, wipe, write_replicated_volume

own_mounts()
lan = Lan()
server = lan.machine("server").run("server", node=True)
till, office = lan.agent(server, "--node-label", "role=db", name="till"), lan.agent(server, name="office")
lan.until("all nodes are ready", lambda: all(map(server.is_ready, [server, till, office])))
ALL = ("enable", "server", "till", "office", "--every", "200ms")
code = Path(server.dir, "code")
server.skerry("replace", *ALL).check_returncode()
write_replicated_volume(server, till)
server.skerry("snapshot", "save", "first-code").check_returncode()
code.write_text(server.skerry("replace", *ALL).stdout)
configuration = server.must("GET", "/api/v1/nodes/till")["metadata"]["annotations"]["skerry.io/swap"]
lan.until("a node has the second code", lambda: configuration in Path(till.data, "agent/estate/holding.json").read_text())
server.stop()
server.skerry("snapshot", "restore", "first-code").check_returncode()
server.start()
lan.until("a snapshot that brings the first code back is reported", lambda: "OldCode" in backup_causes(server))
lan.until("the remedy is accepted", lambda: server.skerry("replace", *ALL, "--code-file", str(code)).returncode == 0)
lan.until("and ends the report", lambda: not backup_causes(server))
server.skerry("replace", "disable", "office").check_returncode()
lan.until("a node is disabled", lambda: not Path(office.data, "agent/estate/holding.json").exists())
server.skerry("replace", *ALL, "--code-file", str(code)).check_returncode()
lan.until("its peers accept it when it is enabled again", lambda: not backup_causes(server))
server.skerry("replace", "disable", "office").check_returncode()
lan.until("it is disabled once more", lambda: not Path(office.data, "agent/estate/holding.json").exists())
office.stop()
server.must("DELETE", "/api/v1/namespaces/kube-system/secrets/office.swap.skerry")
enable_while_down(server, office, *ALL[1:], "--code-file", str(code))
office.start()
lan.until("they also accept it if it was unreachable and its record was lost", lambda: server.is_ready(office) and not backup_causes(server))
lan.until("the pod writes a row", lambda: run_in(till, "db", "echo monday | tee /data/rows; sync"))
wait_for_copy(till)
shelves = [Path(peer.data, "agent/estate/kept/till") for peer in (server, office)]
notes = [(shelf / "note.json").read_text() for shelf in shelves]
with unreadable(shelves[0] / "head"), unreadable(shelves[1] / "head"):
    server.skerry("replace", *ALL).check_returncode()
    lan.until("it greets its peers with a new code, and dies before it has a backup with that",
              lambda: not {(shelf / "note.json").read_text() for shelf in shelves} & set(notes))
    wipe(till)
server.skerry("replace", *ALL, "--code-file", str(code), "--force").check_returncode()

for argv in ("enable", "server", "office", "--code-file", str(code)), ("disable", "office", "server"), ("disable", "till", "office"), ALL:
    ended = server.skerry("replace", *argv)
    check(ended.returncode != 0 and "backup of node till may have the only copy" in ended.stderr, f"{argv} is refused: {ended.stderr}")
check("only copy of claim default/data" in server.skerry("replace", "disable", "till").stderr, "a script that disables it is told what it gives up")
server.skerry("replace", *ALL, "--code-file", str(code)).check_returncode()
for _ in range(2):
    check("claim default/data" in server.skerry("replace", *ALL, "--force").stderr, "so is one that forces a new code")
server.skerry("replace", *ALL, "--code-file", str(code), "--force").check_returncode()
check(server.skerry("replace", *ALL, "--code-file", str(code)).returncode == 0, "with that node and the current code, the group can be changed")
till.run("agent", "--server", server.url, "--replace", "till", "--replace-code-file", str(code))
lan.until("a replacement has the data", lambda: "monday" in (run_in(till, "db", "cat /data/rows") or ""))
lan.until("and the server accepts it", lambda: server.ask("GET", "/api/v1/nodes/till/proxy/healthz")[0] == 200)
lan.until("then a peer can be disabled", lambda: server.skerry("replace", "disable", "office").returncode == 0)

wait_for_copy(till)
lan.until("one peer is left", lambda: server.must("GET", "/api/v1/nodes/till")["metadata"]["annotations"]["skerry.io/estate"] == "kept by server")
wipe(till)
check("last backup of its replicated volumes" in server.kubectl("cordon", "server"), "cordoning the last peer of a dead node warns")
server.skerry("replace", "disable", "server", "--force").check_returncode()
lan.until("after --force, the claim says that it has no copy",
          lambda: "PeersUnavailable" in str(server.must("GET", "/api/v1/namespaces/default/persistentvolumeclaims/data")))
done()
