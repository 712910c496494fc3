#!/usr/bin/env python3
"""A shop loses a node, a server, a second server and at last all of them, and comes back each time."""
from recorder import *
from pods import shell

DEPLOYMENTS = "/apis/apps/v1/namespaces/default/deployments"
lan = Lan()
servers = lan.servers(3, "--node-monitor-grace-period=3s")
first = lan.leader()
nodes = [lan.agent(first, "--node-status-update-frequency=500ms") for _ in range(2)]
lan.until("two nodes are ready", lambda: all(map(first.is_ready, nodes)))
stays, goes = nodes
MARK = str(10 ** 8 + secrets.randbelow(10 ** 8))


def till():
    """The process of a pod that is never to be disturbed."""
    return sh("pgrep", "-f", "^sleep " + MARK, check=False).stdout.split()


def running(server):
    code, pods = server.ask("GET", PODS + "?labelSelector=app%3Dweb")
    return [p["spec"]["nodeName"] for p in pods["items"] if p["status"]["phase"] == "Running" and "deletionTimestamp" not in p["metadata"]] if code == 200 else []


def scale(server, replicas):
    lan.until("web is scaled to %d" % replicas, lambda: server.ask("PATCH", DEPLOYMENTS + "/web", {"spec": {"replicas": replicas}}, headers=MERGE)[0] == 200)
    lan.until("its pods are made, scheduled and run", lambda: running(server) == [stays.name] * replicas)


def has(server, *names):
    """By its first answer."""
    return all(poll(lambda: server.ask("GET", MAPS + "/" + name)[0]) == 200 for name in names)


def cordon(unschedulable):
    first.patch(NODES + "/" + stays.name, {"spec": {"unschedulable": unschedulable}})


first.namespace("first")  # by then `default` has its account, too
cordon(True)
first.must("POST", PODS, {"metadata": {"name": "till"}, "spec": {"nodeName": stays.name, "containers": [shell("exec sleep " + MARK)]}})
first.must("POST", DEPLOYMENTS, {"metadata": {"name": "web"}, "spec": {"selector": {"matchLabels": {"app": "web"}}, "template": {
    "metadata": {"labels": {"app": "web"}}, "spec": {"containers": [shell("exec sleep 9999")], "terminationGracePeriodSeconds": 0, "tolerations": [
        {"key": "node.kubernetes.io/unreachable", "operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 1}]}}}})
lan.until("a pod runs on each", lambda: running(first) == [goes.name] and till())
process = till()
cordon(False)

print("a node is lost")
lan.cut(goes)
goes.lose_power()
lan.until("it is not ready, and its pod runs on the other", lambda: not first.is_ready(goes) and running(first) == [stays.name])

print("a server is lost: the one that leads, if it still does, and the only one that the nodes were told of")
check(first.write("with-three"), "a write is acknowledged")
lan.cut(first)
first.kill()
survivor, second = [s for s in servers if s is not first]
check(survivor.write("with-two") and has(second, "with-three", "with-two"), "the others have it, and go on writing")
scale(survivor, 2)

print("a second server is lost")
lan.cut(second)
second.kill()
code, answer = survivor.admin("POST", MAPS, {"metadata": {"name": "with-one"}})
check(code in (503, 504) and "majority" in answer["message"], "a write fails and says why: %s %s" % (code, answer))
code, answer = survivor.admin("GET", PODS)
check(code == 200 and is_stale(survivor.last_headers) and "till" in str(answer), "reads go on, marked as old")
survivor.kill()
survivor.start(wait=False)
lan.until("also after a restart", lambda: has(survivor, "with-two") and is_stale(survivor.last_headers))
check(till() == process, "pods go on")

print("the survivor goes on alone")
survivor.stop()
survivor.argv.append("--cluster-reset")
survivor.start()
check(survivor.write("alone") and has(survivor, "with-three", "with-two"), "it writes, and has all that was acknowledged")
scale(survivor, 3)
fresh = lan.machine().run("server", *survivor.joining())
lan.wait_voters(survivor, 2)
check(has(fresh, "with-three", "alone"), "a new server joins it")

print("all servers are lost; there is a snapshot")
saved = survivor.skerry("snapshot", "save", "last")
files = glob.glob(survivor.data + "/server/snapshots/last*")
check(saved.returncode == 0 and len(files) == 1, "it was saved while they ran " + saved.stderr)
check(survivor.write("too-late"), "and something was written after it")
newest = int(survivor.must("GET", MAPS)["metadata"]["resourceVersion"])
for server in (survivor, fresh):
    lan.cut(server)
    server.kill()
heir = lan.machine()
restored = heir.skerry("snapshot", "restore", files[0], "--token", survivor.join_token())
check(restored.returncode == 0, "it is restored on a new machine " + restored.stderr)
heir.run("server", "--cluster-init")
check(has(heir, "with-three", "with-two", "alone") and not has(heir, "too-late"), "which has what the snapshot has")
check(int(heir.must("POST", MAPS, {"metadata": {"name": "anew"}})["metadata"]["resourceVersion"]) > newest, "uses no revision again")
joiners = [lan.machine().run("server", *heir.joining()) for _ in range(2)]
lan.wait_voters(heir, 3)
heir.kill()
check(joiners[0].write("again") and has(joiners[1], "with-three", "anew", "again"), "and with two more is a cluster that can lose a server")
check(till() == process, "the pod has run through all this")
done()
