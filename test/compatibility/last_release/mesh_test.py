#!/usr/bin/env python3
"""No AuthorizationPolicy is reported as enforced after an agent or a server rolls back to a release without the mesh."""
import errno
import os
import shutil
import signal
import subprocess
from pathlib import Path

from compatibility.machines import CURRENT, restart, skerry, use
from lib import MERGE, check, done, sh, temp_dir
from lib.mesh import AUTHORIZATIONS, LABEL, Mesh, Pod

LAST = os.environ["LAST"]
MARKER = "/api/v1/namespaces/kube-system/services/skerry-mesh"  # Under the last release, it looks like a leftover.
FILLERS = "/api/v1/namespaces/shop/configmaps"
installed = shutil.copy(CURRENT, temp_dir() + "/skerry")
previous = Path(installed + ".previous")

mesh = Mesh()
mesh.server.namespace("shop", {LABEL: "ambient"})
mesh.authorize("shop/nobody")
db, guest = (pod.find() for pod in [Pod(mesh.server, "shop/db", mesh.agent), Pod(mesh.server, "default/guest", mesh.server)])


def enforced():
    return mesh.condition("shop/nobody", "Enforced")


def answer_to_guest():
    """None while the pod has no interface. The releases name the veths of a new node differently, so each recreates them."""
    try:
        return guest.ask(db.addresses[0])
    except OSError as error:
        if error.errno != errno.ENETUNREACH:
            raise
        return None


def is_enforced():
    return enforced()["status"] == "True" and answer_to_guest() in ("reset", "timeout")


def check_unknown(what, reason):
    check((enforced()["status"], enforced().get("reason")) == ("Unknown", reason), f"{what}: {enforced()}")


def upgrade(*argv):
    return [*mesh.server.inside, installed, "upgrade", *argv, *mesh.server.own, "--config", "/dev/null"]


def process_on_trial():
    try:
        pid = int(Path(mesh.server.dir, "run/ready").read_text())
        return ".next" in os.readlink(f"/proc/{pid}/exe") and pid
    except (OSError, ValueError):
        return None


mesh.until("the policy is enforced", lambda: enforced().get("status") == "True" and guest.ask(db.addresses[0]) != "db")
restart(mesh.agent, LAST)
mesh.until("after the rollback it names the node", lambda: enforced()["status"] == "False" and "node two" in enforced()["message"])
restart(mesh.agent, CURRENT)
mesh.until("after the upgrade it is enforced again", is_enforced)

print("a server crashes, and its executable is replaced")
mesh.server.kill()
restart(mesh.server, LAST)
check_unknown("the older server does not report the policy as enforced", "ServerWithoutMesh")
mesh.server.must("DELETE", MARKER)
mesh.server.argv.append("--disable=mesh")
restart(mesh.server, installed)
mesh.until("nor does the current one with the mesh disabled", lambda: enforced().get("reason") == "MeshOff")
mesh.server.argv.pop()
restart(mesh.server, installed)
mesh.until("with the mesh it does", is_enforced)

print("skerry upgrade rollback")
previous.write_text(f'#!/bin/sh\n[ "$1" = version ] && exec {LAST} "$@"\nexit 1\n')
previous.chmod(0o755)
check("not upgraded" in sh(*upgrade("rollback"), check=False, timeout=600).stderr, "a rollback to an executable that does not start fails")
mesh.until("and the policy is enforced again", is_enforced)
shutil.copy(LAST, previous)
check("AuthorizationPolicies will no longer be enforced" in sh(*upgrade("rollback", "--upgrade-soak=1s"), timeout=600).stderr, "a rollback warns")
mesh.until("the denied client then gets through", lambda: answer_to_guest() == "db")
check_unknown("and the policy is not reported as enforced", "ServerWithoutMesh")

print("an upgrade that crashes is rolled back automatically")
command = subprocess.Popen(upgrade("--executable", CURRENT, "--upgrade-soak=1h", "--upgrade-timeout=2h"))
pid = mesh.until("the current version serves on trial", process_on_trial)
mesh.until("and enforces the policy", is_enforced)
os.kill(pid, signal.SIGKILL)
check(command.wait() == 1, "the upgrade fails")
check_unknown("the older server does not report the policy as enforced", "ServerWithoutMesh")
sh(*upgrade("--executable", CURRENT, "--upgrade-soak=1s"), timeout=600)
mesh.until("after an upgrade that passes, the policy is enforced", is_enforced)

print("the older release restores a snapshot")
skerry(mesh.server, "snapshot", "save", "enforced")
(snapshot,) = Path(mesh.server.data, "server/snapshots").glob("enforced-*")
mesh.agent.stop()
mesh.server.stop()
use(mesh.server, LAST)
skerry(mesh.server, "snapshot", "restore", str(snapshot))
mesh.server.start()
check_unknown("it does not report the policy as enforced", "ServerWithoutMesh")
mesh.server.stop()

print("three servers without nodes")
servers = mesh.lan.servers(3)
leader = mesh.server = mesh.lan.leader(servers)
leader.namespace("shop", {LABEL: "ambient"})
mesh.authorize("shop/nobody")
mesh.until("the policy is enforced", lambda: enforced().get("status") == "True")
for server in servers:
    server.kill()
older = [server for server in servers if server is not leader]
for server in older:
    use(server, LAST)
    server.start(wait=False)
for server in older:
    server.wait_ready()
mesh.server = mesh.lan.leader(older)
check_unknown("after a power cut, an older leader does not report the policy as enforced", "ServerWithoutMesh")
mesh.server.must("DELETE", MARKER)
mesh.server = leader
leader.start()
mesh.until("nor does its current follower", lambda: (enforced()["status"], enforced().get("reason")) == ("Unknown", "LeaderWithoutMesh"))
for server in older:
    restart(server, CURRENT)
mesh.until("after the upgrade it is enforced again", lambda: enforced()["status"] == "True")
for number in range(20):
    mesh.server.must("POST", FILLERS, {"metadata": {"name": f"filler-{number}"}, "data": {"x": "x" * 1_000_000}})
for server in servers:
    server.kill()
for server in older:
    server.argv.append("--store-limit=16")
    use(server, LAST)
    server.start(wait=False)
mesh.lan.leader(older)
leader.start()
mesh.until("its current follower removes the condition from a full store", lambda: not enforced())
code, answer = leader.admin("PATCH", FILLERS + "/filler-0", {"data": {"y": "y"}}, headers=MERGE)
check(code == 503 and "store-limit" in answer["message"], f"which refuses other updates: {answer.get('message')}")
for server in older:
    server.argv.pop()
    restart(server, CURRENT)
mesh.until("after the upgrade it is enforced again", lambda: enforced()["status"] == "True")
follower = next(server for server in servers if not server.leads())
restart(follower, LAST)
mesh.server = follower
check_unknown("an older follower does not report it as enforced", "ServerWithoutMesh")
path = AUTHORIZATIONS % "shop" + "/nobody"
follower.must("PUT", path + "/status", mesh.lan.leader(servers).must("GET", path))
mesh.until("not even after a client has copied the status to it", lambda: enforced().get("reason") == "ServerWithoutMesh")
done()
