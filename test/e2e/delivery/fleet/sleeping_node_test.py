#!/usr/bin/env python3
"""The hub tells a spare node that sleeps from one that does not wake."""
import json
import re
import time

from fleet import Hub, Site, config_map
from lib import check, done


def reported_spare():
    return next((node for node in hub.status("shop").get("nodes", []) if node["name"] == "spare"), {})


hub = Hub({"fleet.yaml": "applications: [{name: menu, path: menu}]", "menu/menu.yaml": config_map("menu", "soup")})
site = Site(hub, "shop", hub.token("shop"))
hub.sees("shop", "Healthy")
state = {"phase": "Asleep", "id": "1", "since": time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())}
site.must("POST", "/api/v1/nodes", {"metadata": {"name": "spare", "labels": {"node-role.kubernetes.io/spare": "true"},
                                                 "annotations": {"skerry.io/sleep": json.dumps(state)}}})
hub.until("the node is reported as asleep", lambda: reported_spare().get("asleep"))
check("causes" not in hub.status("shop"), "that is no fault")
check(re.search(r"spare +asleep", hub.do("sites", "shop")), "the site's details show it")

site.patch("/api/v1/nodes/spare", {"metadata": {"annotations": {
    "skerry.io/wake-timeout": "1s", "cluster-autoscaler.kubernetes.io/scale-down-disabled": "true"}}})
hub.sees("shop", "Degraded", "did not wake")
check("asleep" not in reported_spare(), "a node that did not wake is not asleep")
done()
