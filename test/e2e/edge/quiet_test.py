#!/usr/bin/env python3
"""A node's heartbeats are a few bytes and keep its Lease; budgets and cheap hours make things wait. test/sim/idle.cc has the whole day."""
from idle_costs import *

LEASES = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases/"
lan = Lan()
server = lan.machine().run("server", "--node-monitor-grace-period=1h")
node = lan.agent(server, "--node-status-update-frequency=200ms")
lan.until("the node is ready", lambda: server.is_ready(node))
ordinary_pods(server, node, 1)


def lease():
    return server.must("GET", LEASES + node.name)


def restart(*flags):
    node.stop()
    node.run("agent", "--server", server.url, *flags)


def budget():
    return next((c for c in server.must("GET", NODES + "/" + node.name)["status"]["conditions"] if c["type"] == "UplinkBudgetUsedUp"), {})


def status(name):
    return server.must("GET", PODS + "/" + name)["status"]


def waiting(name):
    return next((c["state"].get("waiting", {}).get("reason") for c in status(name).get("containerStatuses", [])), None)


def pod(name, container, **annotations):
    server.must("POST", PODS, {"metadata": {"name": name, "annotations": annotations}, "spec": {
        "nodeName": node.name, "terminationGracePeriodSeconds": 0, "containers": [container]}})


print("heartbeats")
cable = Cable(node, [server])


def bytes_of_a_beat():
    """Over five renewals. One that was not seen, or anything else that is sent, makes it more."""
    seen = {lease()["spec"]["renewTime"]}
    before = cable.bytes()
    lan.until("the Lease is renewed", lambda: seen.add(lease()["spec"]["renewTime"]) or len(seen) > 5)
    return (cable.bytes() - before) / 5


lan.until("a heartbeat is at most 250 bytes, with its answer and acknowledgements", lambda: 100 < bytes_of_a_beat() <= 250)
server.must("DELETE", LEASES + node.name)
lan.until("a Lease that was deleted is made anew, and beaten", lambda: "annotations" in server.admin("GET", LEASES + node.name)[1].get("metadata", {}))
check(server.call("HEAD", "/beat")[0] == 401 and server.admin("HEAD", "/beat")[0] == 403, "only nodes have heartbeats")

print("a budget")
restart("--uplink-budget=100kB/day")
lan.until("heartbeats stretch, and the server waits", lambda: lease()["metadata"].get("annotations", {}).get("skerry.io/heartbeat-ms") == "519000")
check(lease()["spec"]["leaseDurationSeconds"] == 3600, "a grace period that is longer holds")
server.must("POST", MAPS, {"metadata": {"name": "large"}, "data": {"x": secrets.token_hex(60000)}})
pod("reader", shell("exec sleep 9999", envFrom=[{"configMapRef": {"name": "large"}}]))
lan.until("what came from the server has used it up", lambda: budget().get("status") == "True")
server.must("DELETE", PODS + "/reader")
far = dict(shell("true"), image="10.98.7.1:1/far:1")
pod("patient", far)
lan.until("a pull waits, and says why", lambda: waiting("patient") == "UplinkBudgetUsedUp")
pod("urgent", far, **{"skerry.io/urgent": "true"})
lan.until("that of an urgent pod is tried", lambda: waiting("urgent") in ("ErrImagePull", "ImagePullBackOff"))


def used():
    code, text = server.ask("GET", NODES + "/" + node.name + "/proxy/metrics", raw=True)
    return next((int(line.split()[1]) for line in text.splitlines() if line.startswith(b"skerry_uplink_used_bytes")), 0) if code == 200 else 0


before = poll(used)
restart("--uplink-budget=1GB/day")
check(poll(used) > before > 120000, "the count is kept over a restart")
lan.until("with a larger budget the pull is tried", lambda: budget().get("status") == "False" and waiting("patient") in ("ErrImagePull", "ImagePullBackOff"))
for name in ("patient", "urgent"):
    server.must("DELETE", PODS + "/" + name)

print("cheap hours")
restart("--uplink-hours=* %d * * *" % ((time.gmtime().tm_hour + 12) % 24), "--uplink-status-waits")
pod("later", far)
lan.until("a pull waits for them, and says so", lambda: waiting("later") == "WaitingForCheapHours")
flapping = shell("touch /ready; exec sleep 9999", readinessProbe={"exec": {"command": ["ls", "/ready"]}, "periodSeconds": 1, "failureThreshold": 1, "timeoutSeconds": 30})
pod("calm", flapping)
pod("loud", flapping, **{"skerry.io/urgent": "true"})


def ready(name):
    return any(c["ready"] for c in status(name).get("containerStatuses", []))


def ready_on_site(name):
    shown = sh(*node.inside, SKERRY, "kubectl", "get", "pod", name, "-o", "jsonpath={.status.containerStatuses[0].ready}",
               env={"SKERRY_RUN_DIR": node.dir + "/run", "SKERRY_DATA_DIR": node.data, "SKERRY_INSTANCE": node.instance, "PATH": os.environ["PATH"]}, check=False)
    return shown.stdout


lan.until("that pods have started is told at once", lambda: ready("calm") and ready("loud"))
server.kubectl("exec", "calm", "--", "rm", "/ready")
lan.until("the node knows that one is not ready", lambda: ready_on_site("calm") == "false")
server.kubectl("exec", "loud", "--", "rm", "/ready")
lan.until("the status of an urgent pod is sent", lambda: not ready("loud"))
check(ready("calm"), "that of the other, which is older, waits")
restart("--uplink-hours=* * * * *", "--uplink-status-waits")
lan.until("in cheap hours it is sent, and the pull tried", lambda: not ready("calm") and waiting("later") in ("ErrImagePull", "ImagePullBackOff"))
done()
