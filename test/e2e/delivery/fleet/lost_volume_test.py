#!/usr/bin/env python3
"""A hub shows that a Deployment at a site has lost its data, although the claim is not part of the Application."""
import json
import re
import shutil

from fleet import Hub, Site
from lib import SKERRY, check, done, own_mounts, sh
from e2e.security.pods import shell

own_mounts()
LABELS = {"app": "db"}
hub = Hub({"fleet.yaml": json.dumps({"applications": [{"name": "db", "path": "db"}]}), "db/a.yaml": json.dumps({
    "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "db"}, "spec": {
        "selector": {"matchLabels": LABELS}, "template": {"metadata": {"labels": LABELS}, "spec": {
            "terminationGracePeriodSeconds": 0, "hostNetwork": True, "tolerations": [{"operator": "Exists"}],
            "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}],
            "containers": [shell("echo row >>/data/rows; exec sleep 9999", volumeMounts=[{"name": "data", "mountPath": "/data"}])]}}}})})
site = Site(hub, "shop", hub.token("shop"), node=True)
site.must("POST", "/api/v1/namespaces/default/persistentvolumeclaims", {"metadata": {"name": "data"}, "spec": {
    "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "16Mi"}}}})
hub.sees("shop", "Healthy")

site.stop()
sh(*site.inside, SKERRY, "killall", *site.own)
shutil.rmtree(site.dir + "/data/storage")
site.start()
hub.until("the hub names the claim", lambda: "claim data: its data is gone" in hub.status("shop").get("message", ""))
status = hub.status("shop")
check(status["state"] == "Degraded", f"the site is {status['state']}: {status['message']}")
key, value = re.search("`kubectl annotate .* pvc data (.*)=(.*?)`", status["message"]).groups()
site.patch("/api/v1/namespaces/default/persistentvolumeclaims/data", {"metadata": {"annotations": {key: value}}})
hub.sees("shop", "Healthy")
done()
