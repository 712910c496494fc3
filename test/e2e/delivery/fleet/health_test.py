#!/usr/bin/env python3
"""The hub shows why a site is broken: a crash with its exit code and log, an OOM kill, and a pod that stays unready."""
import json
import os

from fleet import SITES, Hub, Site, config_map
from health import cause, deployment
from lib import check, done, own_mounts, temp_dir

own_mounts()
flags = temp_dir()
APPLICATION = "/apis/skerry.io/v1/namespaces/kube-system/applications/db"
FLAGS = {"volumes": [{"name": "flags", "hostPath": {"path": flags}}], "volumeMounts": [{"name": "flags", "mountPath": "/flags"}]}
CRASHING = 'until [ -e /flags/crash ]; do sleep 0.2; done; sleep 1; echo "started at $(date +%s)"; echo "login with $LOGIN refused"; exit 3'
SECRET = {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "db"}, "stringData": {"LOGIN": "swordfish"}}


def set_flag(name, is_set):
    if is_set:
        open(f"{flags}/{name}", "w").close()
    else:
        os.remove(f"{flags}/{name}")


def container():
    return site.must("GET", "/api/v1/namespaces/default/pods?labelSelector=app%3Ddb")["items"][0]["status"]["containerStatuses"][0]


def has_crashed_after(restarts):
    messages.add(site.must("GET", APPLICATION)["status"]["message"])
    now = container()
    return now["restartCount"] > restarts and "running" not in now["state"]


def site_version():
    return hub.must("GET", SITES + "shop")["metadata"]["resourceVersion"]


hub = Hub({
    "fleet.yaml": json.dumps({"applications": [{"name": "db", "path": "db"}, {"name": "menu", "path": "menu"},
                                               {"name": "web", "path": "web", "timeout": "8s"}]}),
    "db/secret.yaml": json.dumps(SECRET),
    "db/db.yaml": deployment("db", CRASHING, envFrom=[{"secretRef": {"name": "db"}}], **FLAGS),
    "web/web.yaml": deployment("web", "exec sleep 9999", **FLAGS, readinessProbe={
        "exec": {"command": ["sh", "-c", "[ ! -e /flags/unready ]"]}, "periodSeconds": 1, "failureThreshold": 1, "timeoutSeconds": 10}),
    "menu/menu.yaml": config_map("menu", "soup")})
site = Site(hub, "shop", hub.token("shop"), node=True)
hub.sees("shop", "Healthy")
status = hub.until("the node is reported", lambda: (s := hub.status("shop")).get("nodes") and s)
version = status["nodes"][0]["version"]
check(version and status["versions"] == {version: 1}, f"with its version: {status['nodes']}")
check(len(status["certificates"]) == 3 and "causes" not in status, "a healthy site has certificates, and no causes")

set_flag("unready", True)
hub.sees("shop", "Degraded", "for more than 8s")
set_flag("unready", False)
hub.sees("shop", "Healthy")

set_flag("crash", True)
hub.sees("shop", "Degraded", "exited with code 3; last log line: login with [hidden] refused")
hub.reaches("Degraded")
check("degraded sites: 1 (shop)" in hub.do("status"), "the rollout is no longer Complete, and names the site")
details = hub.do("sites", "shop")
check("| started at" in details and version in details and "swordfish" not in details, "the details have the log:\n" + details)

hub.until("the report has settled", lambda: (s := hub.status("shop"))["revisionHealth"] == "Degraded" and s["pods"]["ready"] == 1)
before, restarts, messages = site_version(), container()["restartCount"], set()
hub.until("the container restarts and crashes again", lambda: has_crashed_after(restarts))
check(len(messages) == 1 and "exited with code 3" in min(messages), f"the Application never calls it healthy: {messages}")
check(site_version() == before, "and the hub has written nothing")

hub.push({"menu/menu.yaml": config_map("menu", "stew")})
hub.until("a commit passes a site that was broken before", lambda: hub.status()["stableRevision"] == hub.revision)
hub.until("and is not rolled back", lambda: site.text("menu") == "stew")
hub.push({"db/db.yaml": deployment("db", "exec sleep 9999")})
hub.reaches("Complete")
hub.sees("shop", "Healthy")

hungry = json.loads(deployment("hungry", "echo private words; exec dd if=/dev/zero of=/dev/null bs=200M", resources={"limits": {"memory": "16Mi"}}))
hungry["spec"]["template"]["metadata"]["annotations"] = {"skerry.io/report-logs": "false"}
site.must("POST", "/apis/apps/v1/namespaces/default/deployments", hungry)
hub.sees("shop", "Degraded", "OOM killed")
status = hub.status("shop")
check(status["revisionHealth"] == "Healthy", "a pod that is not from the hub degrades only the site")
check("log" not in cause(status, "OOMKilled"), "a pod can keep its log to itself")
check("OOM killed" in site.do("status"), "skerry site status has the same cause")

site.drop_packets()
hub.sees("shop", "Offline", "last known state: Degraded")
check("s ago" in hub.do("sites") and "may have changed since" in hub.do("sites", "shop"), "an offline site's report has its age")
hub.until("the Fleet names it", lambda: "offline sites: 1 (shop)" in hub.status()["message"])
check(len(hub.status()["history"]) == 3 and hub.revision in hub.do("status", "-o", "wide").splitlines()[-3], "the Fleet has its history")
done()
