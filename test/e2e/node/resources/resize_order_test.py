#!/usr/bin/env python3
"""Deferred resizes are granted by priority, then QoS class, then age."""
import pods
from helpers import PODS, STAY, condition, leaving_memory, ready
from lib import Server, check, done, poll

s = Server(leaving_memory(500), "--eviction-hard=memory.available<0", node=True)
s.wait_node()
s.account_token()
s.must("POST", "/apis/scheduling.k8s.io/v1/priorityclasses", {"metadata": {"name": "high"}, "value": 100})


def size(name, mib):
    requests = {"cpu": "200m", "memory": f"{mib}Mi"}
    return {"requests": requests, "limits": requests} if name == "guaranteed" else {"requests": requests}


def status(name):
    return s.must("GET", PODS + name)["status"]


def granted():
    return [name for name in waiting if status(name)["allocatedResources"]["memory"] == "300Mi"]


waiting = ["important", "guaranteed", "older", "newer"]
for name in "large", *waiting:
    pods.make(s, name, pods.shell(STAY, resources=size(name, 300 if name == "large" else 30)), priorityClassName="high" if name == "important" else "")
    s.until(name + " runs", lambda: ready(status(name)))
for name in "older", "guaranteed", "newer", "important":
    s.must("PATCH", PODS + name + "/resize", {"spec": {"containers": [{"name": "c", "resources": size(name, 300)}]}},
           headers={"Content-Type": "application/strategic-merge-patch+json"})
    s.until(name + " is deferred", lambda: condition(status(name), "PodResizePending").get("reason") == "Deferred")
holder = "large"
while waiting:
    s.must("DELETE", PODS + holder)
    check(poll(granted) == waiting[:1], waiting[0] + " is next")
    holder = waiting.pop(0)
done()
