#!/usr/bin/env python3
"""An UpgradePlan runs the hosts' own update commands, drains the nodes and reboots them one at a time."""
import re
import time

from lib import Lan, check, done
from lib.os_host import PLANS, OsHost, os_plan

PODS = "/api/v1/namespaces/default/pods"
BUDGETS = "/apis/policy/v1/namespaces/default/poddisruptionbudgets"
SLEEPER = {"terminationGracePeriodSeconds": 0, "containers": [{"name": "c", "image": "skerry.local/busybox:1", "command": ["sleep", "9999"]}]}
COMMAND = ["--os-update-command", "test-update"]


def start(name, kind, *flags):
    machine, host = lan.machine(name), OsHost()
    # The command ends when the test has written its exit code, or has ended itself.
    host.add_program("test-update", f"cd {host.root}; echo $OS_UPDATE_VERSION >>runs\n"
                     "while [ -e runs ] && [ ! -s code ]; do sleep 0.1; done; echo no space left; exit $(cat code)")
    machine.set_up(kind, *flags, *host.flags, node=True)
    machine.argv = host.wrapper + machine.argv
    machine.start()
    return machine, host


def runs(host):
    return (host.root / "runs").read_text().split() if (host.root / "runs").exists() else []


def reaches(state, words="", name="os"):
    def holds():
        plan = server.must("GET", f"{PLANS}/{name}")
        status = plan.get("status", {})
        return status.get("observedGeneration") == plan["metadata"]["generation"] and status["state"] == state and words in status["message"]
    lan.until(f"the plan {name} is {state}: {words}", holds)


def change(**spec):
    server.patch(PLANS + "/os", {"spec": spec})


def node(name):
    return server.must("GET", "/api/v1/nodes/" + name)


def is_cordoned(name):
    return node(name)["spec"].get("unschedulable", False)


def ready_pods():
    return sorted((pod["metadata"]["name"].split("-")[0], pod["spec"]["nodeName"]) for pod in server.must("GET", PODS)["items"]
                  if any(status["ready"] for status in pod["status"].get("containerStatuses", [])))


def replica_set(app, spec):
    server.must("POST", "/apis/apps/v1/namespaces/default/replicasets", {"metadata": {"name": app}, "spec": {
        "selector": {"matchLabels": {"app": app}}, "template": {"metadata": {"labels": {"app": app}}, "spec": spec}}})


def forbid_evictions(app):
    server.must("POST", BUDGETS, {"metadata": {"name": app}, "spec": {"minAvailable": 1, "selector": {"matchLabels": {"app": app}}}})


lan = Lan()
server, server_host = start("server", "server", *COMMAND)
till, till_host = start("till", "agent", "--server", server.url, "--token", server.join_token())
lan.until("the nodes are Ready", lambda: server.is_ready(server) and server.is_ready(till))
server.kubectl("cordon", "server")
replica_set("web", SLEEPER)
lan.until("a pod without a controller is created", lambda: server.ask("POST", PODS, {"metadata": {"name": "bare"}, "spec": SLEEPER})[0] == 201)
server.must("POST", "/api/v1/persistentvolumes", {"metadata": {"name": "disk"}, "spec": {
    "capacity": {"storage": "1Mi"}, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": str(till_host.root)}, "nodeAffinity": {"required": {
        "nodeSelectorTerms": [{"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": ["till"]}]}]}}}})
server.must("POST", "/api/v1/namespaces/default/persistentvolumeclaims", {"metadata": {"name": "disk"}, "spec": {
    "storageClassName": "", "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}})
replica_set("db", {**SLEEPER, "volumes": [{"name": "disk", "persistentVolumeClaim": {"claimName": "disk"}}], "containers": [{
    **SLEEPER["containers"][0], "volumeMounts": [{"name": "disk", "mountPath": "/disk"}],
    "startupProbe": {"exec": {"command": ["test", "!", "-e", "/disk/broken"]}, "periodSeconds": 1, "failureThreshold": 9999}}]})
replica_set("cache", {**SLEEPER, "volumes": [{"name": "host", "hostPath": {"path": str(server_host.root)}}], "containers": [{
    **SLEEPER["containers"][0], "volumeMounts": [{"name": "host", "mountPath": "/host"}],
    "startupProbe": {"exec": {"command": ["test", "!", "-e", "/host/stuck"]}, "periodSeconds": 1, "failureThreshold": 9999}}]})
forbid_evictions("db")
lan.until("the pods run", lambda: ready_pods() == [("bare", "till"), ("cache", "till"), ("db", "till"), ("web", "till")])
server.kubectl("uncordon", "server")
(server_host.root / "stuck").touch()

server.kubectl("annotate", "node", "server", "skerry.io/os-update=2027.01 forged reboot")
lan.until("an order without a plan is refused", lambda: "UpgradePlan" in node("server")["metadata"]["annotations"].get("skerry.io/os-update-state", ""))

only_till = {"matchLabels": {"kubernetes.io/hostname": "till"}}
lan.until("the plan is created", lambda: server.ask("POST", PLANS, os_plan("2027.01", nodeSelector=only_till))[0] == 201)
for spec, words in (({"version": "2027.01"}, "a version of Skerry"), ({"version": "v0.2.0", "drain": False}, "only to the plan named os")):
    code, answer = server.ask("POST", PLANS, {**os_plan(**spec), "metadata": {"name": "default"}})
    check(code == 422 and words in answer["message"], f"the plan for Skerry refuses {spec}")
reaches("Waiting", "Set os-update-command on it")
change(nodeSelector={"matchLabels": {"kubernetes.io/hostname": "other"}})
reaches("Complete")

till.stop()
till.argv += COMMAND
till.start()
hour = time.gmtime().tm_hour
closed = [{"from": f"{(hour + 6) % 24}:00", "to": f"{(hour + 7) % 24}:00"}]
change(nodeSelector=None, windows=closed)
lan.until("both have fetched", lambda: all("Fetched" in node(name)["metadata"]["annotations"].get("skerry.io/os-update-state", "") for name in ("server", "till")))
reaches("Waiting", "no maintenance window")
lan.until("the agent is Ready", lambda: server.is_ready(till))
check(not runs(till_host) and not runs(server_host), "nothing is installed outside the window")

server.kubectl("annotate", "node", "server", "skerry.io/settings=1", "skerry.io/settings-state=1 Trying")
change(windows=None)
reaches("Waiting", "server is trying new settings")
server.kubectl("annotate", "node", "server", "skerry.io/settings-")
lan.until("the agent installs", lambda: runs(till_host))
server.must("POST", PLANS, {**os_plan("v0.99.0", nodeSelector=only_till), "metadata": {"name": "default"}})
reaches("Waiting", "till is updating its operating system", "default")
server.must("DELETE", PLANS + "/default")
till.stop()
till.start()
(till_host.root / "code").write_text("7")
reaches("Stopped", "till: Failed: os-update-command ended with 7: no space left. Raise spec.attempt")
check(runs(till_host) == ["2027.01"] and not is_cordoned("till"), "the command outlives a restart of Skerry, and its failure drains nothing")

(till_host.root / "code").write_text("0")
change(attempt=1)
reaches("Progressing", "disruption budget")
check(is_cordoned("till") and not till_host.reboot_request.exists(), "a disruption budget delays the reboot")
lan.until("the pod that can move does", lambda: ("web", "server") in ready_pods())
change(windows=closed)
reaches("Waiting", "no maintenance window")
check(not is_cordoned("till"), "the node is uncordoned when the window closes")
server.must("POST", "/api/v1/nodes", {"metadata": {"name": "dead", "labels": {"node-role.kubernetes.io/control-plane": "true"}}})
change(windows=None)
reaches("Waiting", "Bring that server back first")
server.must("DELETE", "/api/v1/nodes/dead")
change(drainTimeoutSeconds=1)
reaches("Stopped", "till was not drained in time")
check(not is_cordoned("till"), "a drain that times out is undone")
server.must("DELETE", BUDGETS + "/db")
change(drainTimeoutSeconds=None, attempt=2)
reaches("Progressing", "till: Rebooting")
check(ready_pods() == [("bare", "till"), ("db", "till"), ("web", "server")], "the other pods stay")
check(not runs(server_host), "the next node waits, although the first still looks Ready")

forbid_evictions("web")
server.kubectl("cordon", "server")
(server_host.root / "code").write_text("0")
(till_host.root / "broken").touch()
till.argv += ["--upgrade-timeout=2s", "--upgrade-soak=1h"]
till_host.reboot(till)
reaches("Stopped", "Unhealthy")
check(is_cordoned("till") and not runs(server_host), "an unhealthy node stays cordoned, and the next one does not begin")
till.stop()
(till_host.root / "broken").unlink()
del till.argv[-2:]
till.start()
change(attempt=3)
reaches("Progressing", "ReplicaSet default/cache has not recovered")
change(drainTimeoutSeconds=1, attempt=4)
reaches("Stopped", "has not recovered")
check(not is_cordoned("till") and not runs(server_host), "an evicted pod that does not start again stops the plan")
server.kubectl(*re.findall("`kubectl (.*)`", server.must("GET", PLANS + "/os")["status"]["message"])[0].split())
reaches("Stopped", "set spec.drain to false")
change(drain=False, drainTimeoutSeconds=None)
server_host.reboot(server)
reaches("Complete")
check(not is_cordoned("till") and is_cordoned("server"), "the plan removes only its own cordon")
check(node("server")["metadata"]["annotations"]["skerry.io/os-version"] == "2027.01", "the Node shows the version")

change(version="2026.12")
reaches("Complete", "keeps the later version 2027.01")
check(runs(server_host) == ["2027.01"], "a reverted plan runs nothing")

print("a system that cannot run pods, on a node that has none")
server.kubectl("delete", "replicasets,pods", "--all")
change(version="2027.02-rc1", nodeSelector=only_till)
working = till.argv
till.argv = ["unshare", "--mount", "sh", "-ec", 'mount --bind /dev/null /bin/sleep; exec "$@"', "sh", *working, "--upgrade-timeout=8s"]
till_host.reboot(till)
reaches("Stopped", "Unhealthy: it cannot run a test pod")
till.stop()
till.argv = working
till.start()
change(attempt=5)
reaches("Complete")
change(version="2027.02")
reaches("Stopped", "Use a later version")
change(version="2027.03~rc1")
reaches("Progressing", "till: Rebooting")
done()
