#!/usr/bin/env python3
"""A site that loses its uplink during a pull rolls back and retries by itself; a missing image needs `hub retry`."""
import json
from types import SimpleNamespace

from e2e.edge.registries import Registry, tar_of
from fleet import Hub, Site
from health import cause, deployment
from lib import check, done, own_mounts, temp_dir

own_mounts()
APPLICATION = "/apis/skerry.io/v1/namespaces/kube-system/applications/till"


def commit(**container):
    layout = {"applications": [{"name": "till", "path": "till", "timeout": "10s"}], "rollout": {"maxUnhealthy": 0, "onFailure": "Stop"}}
    return {"fleet.yaml": json.dumps(layout), "till/till.yaml": deployment("till", "exec sleep 9999", **container)}


def images():
    return [pod["spec"]["containers"][0]["image"] for pod in site.must("GET", "/api/v1/namespaces/default/pods")["items"]]


def application():
    return site.must("GET", APPLICATION)["status"]


hub = Hub(commit())
registry = Registry(5000)
settings = temp_dir() + "/registries.yaml"
with open(settings, "w") as file:
    json.dump({"mirrors": {registry.host: {"endpoint": ["http://" + registry.host]}}}, file)
site = Site(hub, "shop", hub.token("shop"), "--private-registry", settings, node=True)
hub.sees("shop", "Healthy")

second = registry.push("till:2", tar_of({"version": b"2"})).name
registry.cut(SimpleNamespace(host=f"10.90.{site.number}.2"))
hub.push(commit(image=second))
hub.until("the site begins to pull", lambda: second in images())
site.drop_packets()
hub.until("and rolls back without its uplink", lambda: application()["phase"] == "RolledBack")
check(second in application()["message"], "it names the image: " + application()["message"])
hub.sees("shop", "Offline")
registry.heal()
site.drop_packets(False)
hub.until("it retries when the uplink is back", lambda: images() == [second])
hub.reaches("Complete")
check([entry["state"] for entry in hub.status()["history"]] == ["Complete", "Complete"], "the rollout has never stopped")

third = registry.host + "/till:3"
hub.push(commit(image=third))
hub.sees("shop", "Degraded", "image not found: " + third)
hub.reaches("Stopped")
check("image not found" in hub.status()["message"], "a missing image stops the rollout")
hub.until("and the site has rolled back", lambda: cause(hub.status("shop"), "ApplicationRolledBack"))
hub.do("retry", "shop")
hub.until("retry SITES reaches the site", lambda: application()["phase"] == "Progressing")
hub.until("which fails again", lambda: hub.status("shop")["revisionHealth"] == "Degraded" and application()["phase"] == "RolledBack")
registry.push("till:3", tar_of({"version": b"3"}))
hub.do("retry")
hub.reaches("Complete")
hub.until("retry reaches a site that has kept the commit", lambda: images() == [third])

site.must("POST", "/apis/apps/v1/namespaces/default/deployments", json.loads(deployment("other", "true", image="127.0.0.1:9/other:1")))
hub.sees("shop", "Degraded", "registry unreachable: cannot pull 127.0.0.1:9/other:1")
pod = site.must("GET", "/api/v1/namespaces/default/pods?labelSelector=app%3Dother")["items"][0]["metadata"]["name"]
hub.until("the node publishes the cause as data", lambda: ("skerry.io/ImagePullFailed", "RegistryUnreachable") in [
    (one["type"], one.get("reason")) for one in site.must("GET", "/api/v1/namespaces/default/pods/" + pod)["status"]["conditions"]])
done()
