#!/usr/bin/env python3
"""Workloads whose quantities the last release ($LAST) stored in another form can be updated, and keep their containers."""
import json
import os

from compatibility.machines import CURRENT, kubectl, local_kubectl, restart, skerry
from lib import Lan, check, done

PODS, APPS = "/api/v1/namespaces/default/pods", "/apis/apps/v1/namespaces/default/"
SPEC = {"terminationGracePeriodSeconds": 0, "containers": [{
    "name": "main", "image": "skerry.local/busybox:1", "command": ["sleep", "3600"], "resources": {"requests": {"memory": "62.5Ki"}},
    "resizePolicy": [{"resourceName": "memory", "restartPolicy": "RestartContainer"}]}]}
WORKLOADS = ["statefulsets", "daemonsets", "deployments"]


def manifest(kind):
    return {"metadata": {"name": kind}, "spec": {
        "selector": {"matchLabels": {"app": kind}}, "template": {"metadata": {"labels": {"app": kind}}, "spec": SPEC}}}


def containers():
    return {pod["metadata"]["name"]: status["containerID"] for pod in server.must("GET", PODS)["items"]
            for status in pod["status"].get("containerStatuses", []) if status["ready"]}


def names(kind):
    return {item["metadata"]["name"] for item in server.must("GET", APPS + kind)["items"]}


def is_rolled_out():
    status = server.must("GET", APPS + "deployments/deployments")["status"]
    return all(status.get(count) == 1 for count in ("replicas", "updatedReplicas", "availableReplicas"))


def local_pods():
    return local_kubectl(agent, "get", "pods", "--selector=app=deployments", "--output=name").stdout.split()


def is_observed(path):
    found = server.must("GET", path)
    return found["status"].get("observedGeneration") == found["metadata"]["generation"]


lan = Lan()
server = lan.machine().run("server", executable=os.environ["LAST"])
agent = lan.agent(server)
lan.until("the default service account exists", lambda: server.ask("GET", "/api/v1/namespaces/default/serviceaccounts/default")[0] == 200)
server.must("POST", PODS, {"metadata": {"name": "bare"}, "spec": SPEC})
for kind in WORKLOADS:
    server.must("POST", APPS + kind, manifest(kind))
lan.until("the last release creates ReplicaSets without end", lambda: len(names("replicasets")) > 3)
kept = lan.until("the other pods run", lambda: len(found := {
    name: container for name, container in containers().items() if not name.startswith("deployments")}) == 3 and found)
check("64000" in str(server.must("GET", APPS + "statefulsets/statefulsets")["spec"]), "the last release stores 62.5Ki as 64000")

restart(server, CURRENT)
lan.until("the Deployment settles without an update", lambda: is_rolled_out() and len(containers()) == 4)
before, replica_sets = containers(), names("replicasets")
paths = [APPS + f"{kind}/{kind}" for kind in WORKLOADS]
for path in PODS + "/bare", *paths:
    generation = server.must("GET", path)["metadata"]["generation"]
    server.patch(path + "?fieldManager=labeller", {"metadata": {"labels": {"updated": "yes"}}})
    metadata = server.must("GET", path)["metadata"]
    check(metadata["generation"] == generation, f"a new label keeps the generation of {path}")
    check([list(entry["fieldsV1"]) for entry in metadata["managedFields"] if entry["manager"] == "labeller"] == [["f:metadata"]],
          "its writer owns no field of the spec")
for path in paths:
    server.patch(path, {"spec": {"revisionHistoryLimit": 5}})
    lan.until(f"the controller has seen {path}", lambda own=path: is_observed(own))
live = server.must("GET", paths[0])["spec"]
applied = kubectl(server, "apply", "--server-side", "--force-conflicts", "--dry-run=server", "--output=json", "--filename=-", stdin=json.dumps(
    {"apiVersion": "apps/v1", "kind": "StatefulSet", **manifest("statefulsets")}))
check(json.loads(applied)["spec"] == live, "the original manifest does not differ from the live object")
check(len(names("controllerrevisions")) == 2 and names("replicasets") <= replica_sets, "no workload has a new revision")
check(containers() == before | kept, "no container is replaced")

lan.cut(agent)
lan.until("the node counts its pod as updated",
          lambda: "successfully" in local_kubectl(agent, "rollout", "status", "--watch=false", "deployment/deployments").stdout)
lan.until("it accepts an offline edit", lambda: "updated" in local_kubectl(agent, "set", "env", "deployment/deployments", "EDITED=yes").stdout)
lan.until("its own pod replaces the cluster's", lambda: ["-site-" in name for name in local_pods()] == [True])
lan.heal()
lan.until("the edit reaches the server", lambda: "Pending" in skerry(server, "local-changes", "list"))
skerry(server, "local-changes", "accept", agent.name, "1")
lan.until("the cluster's pod takes over", lambda: ["-site-" in name for name in local_pods()] == [False] and "EDITED" in str(server.must("GET", PODS)))

# The last release cannot run the Deployment.
server.must("DELETE", paths.pop())
lan.until("the Deployment's pod is gone", lambda: len(containers()) == 3)
server.patch(paths[0] + "/scale", {"spec": {"replicas": 2}})
restart(server, os.environ["LAST"])
server.patch(paths[0] + "/scale", {"spec": {"replicas": 3}})
lan.until("the last release scales the StatefulSet", lambda: len(containers()) == 5)
check(len(names("controllerrevisions")) == 2 and kept.items() <= containers().items(), "a rollback replaces no container")
done()
