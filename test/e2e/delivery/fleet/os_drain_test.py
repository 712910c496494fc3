#!/usr/bin/env python3
"""A pod that finds no node during the drain of an OS update does not count against the rollout."""
import json

from fleet import Hub, Site
from health import deployment
from lib import check, done

DRAINED = "skerry.io/os-update-workloads"
LAYOUT = {"applications": [{"name": "till", "path": "till", "timeout": "10s"}]}
TILL = json.loads(deployment("till", "exec sleep 9999"))
del TILL["spec"]["template"]["spec"]["tolerations"]
hub = Hub({"fleet.yaml": json.dumps(LAYOUT), "till/till.yaml": json.dumps(TILL)})
shop = Site(hub, "shop", hub.token("shop"), node=True)
hub.sees("shop", "Healthy")
shop.patch("/api/v1/nodes/shop", {"metadata": {"annotations": {DRAINED: "{}"}}, "spec": {"unschedulable": True}})
for pod in shop.must("GET", "/api/v1/pods")["items"]:
    shop.must("DELETE", "/api/v1/namespaces/{namespace}/pods/{name}?gracePeriodSeconds=0".format(**pod["metadata"]))
hub.until("the application times out", lambda: hub.status("shop")["revisionHealth"] == "Degraded")
check(hub.status("shop").get("excused"), "the drain excuses it")
shop.patch("/api/v1/nodes/shop", {"metadata": {"annotations": {DRAINED: None}}})
hub.until("a cordon alone does not", lambda: not hub.status("shop").get("excused"))
done()
