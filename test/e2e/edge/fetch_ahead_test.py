#!/usr/bin/env python3
"""skerry.io/fetch-ahead: no old pod goes before its node has the new images, or the time is up (docs/edge/image-distribution.md)."""
from registries import *

lan = Lan()
registry = Registry(5001, private=True)
server = lan.machine("server").run("server", "--insecure-registry", registry.host, node=True)
lan.until("the node is ready", lambda: server.is_ready(server))
server.must("POST", "/api/v1/namespaces/default/secrets", registry.secret("right"))
old = registry.push("app:1", tar_of({"version": b"1"}))
new = registry.push("app:2", tar_of({"version": b"2"}))
APPS = "/apis/apps/v1/namespaces/default/"
ALL = {"rolling": "deployments", "recreate": "deployments", "daemon": "daemonsets", "stateful": "statefulsets"}


def path(name):
    return APPS + ALL[name] + "/" + name


def pods(selector):
    return server.must("GET", PODS + "?labelSelector=" + selector)["items"]


def runs(name, image):
    found = pods("app=" + name)
    return len(found) == 1 and found[0]["spec"]["containers"][0]["image"] == image and state_is_ready(found[0])


def state_is_ready(pod):
    return any(c["type"] == "Ready" and c["status"] == "True" for c in pod["status"].get("conditions", []))


def reason(name):
    return "".join(c["reason"] for c in server.must("GET", path(name))["status"].get("conditions", []) if c["type"] == "ImagesFetched")


def change(name, image, secret="right", limit="true"):
    server.patch(path(name), {"metadata": {"annotations": {"skerry.io/fetch-ahead": limit}}, "spec": {"template": {"spec": pod_spec(image, secret)}}})


for name, kind in ALL.items():
    spec = {"selector": {"matchLabels": {"app": name}}, "template": {"metadata": {"labels": {"app": name}}, "spec": pod_spec(old.name, "right")}}
    server.must("POST", APPS + kind, {"metadata": {"name": name, "annotations": {"skerry.io/fetch-ahead": "true"}},
                                      "spec": spec | ({"strategy": {"type": "Recreate"}} if name == "recreate" else {})})
server.until("four workloads run", lambda: all(runs(name, old.name) for name in ALL))
check(not pods("skerry.io/fetch-ahead"), "nothing is fetched ahead of their first pods")
before = {pod["metadata"]["uid"] for pod in pods("app")}

for name in ALL:
    change(name, new.name, secret=None)
server.until("without the secret nothing is fetched", lambda: [pod["status"].get("reason") for pod in pods("skerry.io/fetch-ahead")] == ["ImagePullBackOff"] * 4)
check(all(reason(name) == "Fetching" for name in ALL), "the workloads say that they wait")
check({pod["metadata"]["uid"] for pod in pods("app") if "deletionTimestamp" not in pod["metadata"]} == before, "and all have the pods they had")

for name in ALL:
    change(name, new.name)
server.until("with it they roll out", lambda: all(runs(name, new.name) for name in ALL))
server.until("and nothing is left of the fetching", lambda: not pods("skerry.io/fetch-ahead") and not any(map(reason, ALL)))
server.until("events tell of it", lambda: len({e["involvedObject"]["name"] for e in server.must("GET", "/api/v1/events?fieldSelector=reason=FetchAhead")["items"]}) == 4)
pulled = {e["involvedObject"]["name"] for e in server.must("GET", "/api/v1/events?fieldSelector=reason=Pulling")["items"] if new.name in e["message"]}
check(pulled and all("-fetch-" in name for name in pulled), "no new pod has had to pull")

registry.cut(server)
change("recreate", registry.host + "/app:3", limit="1s")
server.until("when the time is up the roll-out goes on", lambda: reason("recreate") == "TimedOut" and
             [pod["spec"]["containers"][0]["image"][-1] for pod in pods("app=recreate")] == ["3"])

server.must("POST", "/api/v1/namespaces/default/resourcequotas", {"metadata": {"name": "full"}, "spec": {"hard": {"pods": "1"}}})
server.until("the namespace is full", lambda: server.must("GET", "/api/v1/namespaces/default/resourcequotas/full").get("status", {}).get("used"))
change("daemon", old.name)
server.until("where no pod may be made for it, nothing waits", lambda: not runs("daemon", new.name) and "FetchAheadRefused" in server.kubectl("get", "events"))
done()
