#!/usr/bin/env python3
"""Preemption, gangs and profiles, with pods that run. What they compete for are the three seats of the one node."""
import sys, tempfile
sys.path[:0] = [__file__.rsplit("/", 3)[0] + "/security"]
from lib import *
import pods

PODS, SEAT = "/api/v1/namespaces/default/pods", "example.com/seat"
folder = tempfile.TemporaryDirectory()
CONFIG = folder.name + "/scheduler.json"


def configure(**fields):
    with open(CONFIG, "w") as f:
        json.dump(dict(apiVersion="kubescheduler.config.k8s.io/v1", kind="KubeSchedulerConfiguration", **fields), f)


def eventually(holds, text):
    s.until(text, holds)


def make(name, seats, priority, metadata={}, **spec):
    """It ignores SIGTERM, and ends when there is a file of its name."""
    container = pods.shell("until [ -e /end/%s ]; do sleep 0.2; done" % name, resources={"limits": {SEAT: str(seats)}},
                           volumeMounts=[{"name": "end", "mountPath": "/end"}])
    spec.update(containers=[container], priorityClassName=priority, restartPolicy="Never", terminationGracePeriodSeconds=600,
                volumes=[{"name": "end", "hostPath": {"path": folder.name}}])
    s.must("POST", PODS, {"metadata": dict(metadata, name=name), "spec": spec})


def end(name):
    open(folder.name + "/" + name, "w").close()


def pod(name):
    return s.must("GET", PODS + "/" + name)


def condition(name, kind):
    return next((c for c in pod(name)["status"].get("conditions", []) if c["type"] == kind), {})


def says(name, words):
    eventually(lambda: condition(name, "PodScheduled").get("message", "").endswith(words), "%s: %s" % (name, words))


def run(*names):
    eventually(lambda: all(pod(name)["status"]["phase"] == "Running" for name in names), "running: " + ", ".join(names))


def events(name):
    return [(e["reason"], e["message"]) for e in s.must("GET", "/api/v1/namespaces/default/events?fieldSelector=involvedObject.name=" + name)["items"]]


def leaving():
    return [p["metadata"]["name"] for p in s.must("GET", PODS)["items"] if "deletionTimestamp" in p["metadata"]]


configure(profiles=[{}, {"schedulerName": "gentle", "plugins": {"postFilter": {"disabled": [{"name": "*"}]}}}])
s = Server("--scheduler-config", CONFIG, node=True)
s.wait_node()
s.account_token()  # there is a service account for pods
s.must("PATCH", "/api/v1/nodes/node-1/status", {"status": {"capacity": {SEAT: "3"}, "allocatable": {SEAT: "3"}}}, headers=MERGE)
for name, value, more in ("low", 1, {}), ("middle", 2, {}), ("high", 3, {}), ("patient", 3, {"preemptionPolicy": "Never"}):
    s.must("POST", "/apis/scheduling.k8s.io/v1/priorityclasses", dict(more, metadata={"name": name}, value=value))
s.must("POST", "/apis/policy/v1/namespaces/default/poddisruptionbudgets",
       {"metadata": {"name": "db"}, "spec": {"minAvailable": 1, "selector": {"matchLabels": {"app": "db"}}}})
make("db", 1, "low", {"labels": {"app": "db"}})
make("victim", 1, "middle", {"finalizers": ["example.com/keep"]})
run("db", "victim")

FULL = "0/1 nodes are available: 1 Insufficient %s." % SEAT
NO_VICTIMS = FULL + " preemption: 0/1 nodes are available: 1 No preemption victims found for incoming pod."
make("patient", 2, "patient")
says("patient", FULL + " preemption: not eligible due to preemptionPolicy=Never.")
make("gentle", 2, "high", schedulerName="gentle")
says("gentle", FULL)
check("nominatedNodeName" not in pod("gentle")["status"] and not leaving(), "nobody leaves for these two")
for name in "patient", "gentle":
    s.must("DELETE", PODS + "/" + name)

make("urgent", 2, "high")
eventually(lambda: pod("urgent")["status"].get("nominatedNodeName") == "node-1", "the urgent pod is nominated")
eventually(lambda: ("Preempted", "Preempted by pod %s on node node-1" % pod("urgent")["metadata"]["uid"]) in events("victim"), "its victim is told")
s.kill()
s.start()
says("urgent", "preemption: not eligible due to a terminating pod on the nominated node.")
make("sneak", 1, "low")
says("sneak", NO_VICTIMS)
eventually(lambda: ("FailedScheduling", NO_VICTIMS) in events("sneak"), "the free seat is kept over a kill, and an event says so")
s.must("DELETE", PODS + "/sneak")
end("victim")
run("urgent")
check(leaving() == ["victim"], "the budget has kept the least important pod")
check(condition("victim", "DisruptionTarget").get("reason") == "PreemptionByScheduler", "the victim says why it has ended")
check("nominatedNodeName" not in pod("urgent")["status"], "the nomination is over")

GANG = {"labels": {"pod-group.scheduling.sigs.k8s.io/name": "pair", "pod-group.scheduling.sigs.k8s.io/min-available": "2"}}
end("db")
make("one", 1, "low", GANG)
says("one", 'pod group "pair" waits until it has 2 pods.')
make("two", 1, "low", GANG)
says("one", "there is capacity for 1. two: " + FULL)
end("urgent")
run("one", "two")

s.stop()
configure(extenders=[{"urlPrefix": "http://localhost"}])
refused = sh(*s.argv, check=False, timeout=60)
check(refused.returncode != 0 and "extenders: not supported" in refused.stderr, "no start with extenders: " + refused.stderr[-250:].strip())
done()
