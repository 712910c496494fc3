#!/usr/bin/env python3
"""An abort never takes a site past a migration that has failed there, and a parent that waits does not hide the failure."""
import json

from e2e.delivery.gitops.applying import APPS, chart_archive, config_map, documents, finish_pods, helm_chart, job
from fleet import Hub, Site
from lib import check, done

HOOK = {"helm.sh/hook": "pre-upgrade"}
NAMES = ["hook", "wave", "dependent", "parent"]


def files(text, result, soak="0s"):
    fleet = {"applications": [{"name": name, "path": name, "timeout": "1h", "dependsOn": ["hook"] if name == "dependent" else []} for name in NAMES],
             "rollout": {"maxUnhealthy": 1, "waves": [{"name": "all", "soak": soak}]}}
    return {"fleet.yaml": json.dumps(fleet), "dependent/a.yaml": documents(config_map("dependent", text)),
            "hook/a.yaml": documents(config_map("hook", text), job("hook-" + text, result, HOOK)),
            "wave/a.yaml": documents(config_map("wave", text), job("wave-" + text, result, {"skerry.io/wave": "-1"})),
            "parent/a.yaml": documents(helm_chart("child", chart_archive([config_map("child", text), job("child-" + text, result, HOOK)])))}


def status(name):
    return site.must("GET", APPS + name)["status"]


def fails_at(text):
    hub.until(f"the migrations of {text} fail", lambda: all(
        status(name)["phase"] == "RolledBack" and "-" + text in status(name)["message"] for name in ("hook", "wave", "helm-child")))


hub = Hub(files("v1", "Succeeded"))
site = Site(hub, "oslo", hub.token("oslo"))
finish_pods(site)
hub.sees("oslo", "Healthy")
hub.reaches("Complete")
hub.push(files("v2", "Failed"))
fails_at("v2")
hub.until("the hub learns of the child's failure", lambda: any(
    (one["name"], one["state"]) == ("helm-child", "Degraded") for one in hub.status("oslo")["applications"]["others"]))
check(status("parent")["phase"] == "Progressing", "while its parent still waits")
hub.until("the failure is within maxUnhealthy", lambda: hub.status().get("stableRevision") == hub.revision)
hub.push(files("v3", "Failed", "1h"))
fails_at("v3")
hub.do("abort")
fails_at("v2")
hub.sees("oslo", "Degraded")
for name in "hook", "wave", "dependent", "child":
    check(site.must("GET", "/api/v1/namespaces/default/configmaps/" + name)["data"]["value"] == "v1", f"{name} stays at the migrated version")
done()
