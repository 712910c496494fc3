#!/usr/bin/env python3
"""A commit removes applications, and its abort brings them back. Only what was not installed is installed unasked."""
import json

from fleet import Hub, Site, config_map
from lib import check, done
from releases import APPLICATIONS, chart, decide, documents, is_synced, is_undecided, items, job, jobs, manifest

CLAIM = manifest("v1", "PersistentVolumeClaim", "data", accessModes=["ReadWriteOnce"], resources={"requests": {"storage": "1Mi"}})
INIT = job("init", "post-install")
FAILS = INIT | {"spec": INIT["spec"] | {"completions": 1, "activeDeadlineSeconds": 1}}


def layout(names, soak="0s"):
    return {"fleet.yaml": json.dumps({"applications": [{"name": name, "path": name, "targetNamespace": name} for name in ("menu", *names)],
                                      "rollout": {"maxUnhealthy": 1, "absentTimeout": "1s" if names else "1h", "waves": [{"name": "all", "soak": soak}]}})}


def remove_all(names):
    hub.until("the removal is offered", lambda: hub.status("oslo")["offer"]["revision"] == hub.revision)
    hub.do("confirm", "oslo")
    site.until("the applications are removed", lambda: list(items(site, APPLICATIONS)) == ["menu"])
    for ns in names:
        site.must("DELETE", f"/apis/batch/v1/namespaces/{ns}/jobs?propagationPolicy=Background")


def has_failed():
    return items(site, APPLICATIONS).get("failed", {}).get("status", {}).get("phase") == "Failed"


EXPECTED = {"same": set(), "missed": {"missed-upgrade"}, "patched": {"patch"}, "emptied": {"init"}, "cleaned": set()}
NAMES = [*EXPECTED, "failed"]
hub = Hub({**layout(NAMES), "menu/a.yaml": config_map("menu", "soup"), **chart("same"), **chart("missed"),
           "patched/a.yaml": documents(INIT, job("patch", "post-install,post-upgrade")),
           "cleaned/a.yaml": documents(INIT, job("clean", "pre-delete")),
           "emptied/a.yaml": documents(INIT, CLAIM), "failed/a.yaml": documents(FAILS, CLAIM)})
site = Site(hub, "oslo", hub.token("oslo"))
site.until("all but one are installed", lambda: all(is_synced(site, name) for name in EXPECTED) and has_failed())
site.stop()
hub.sees("oslo", "Offline")
hub.push(chart("missed", "2"))
hub.until("the rollout ends without the site", lambda: (fleet := hub.status())["revision"] == hub.revision and fleet["state"] in ("Complete", "Degraded"))
hub.push(layout([], "1h"))
hub.until("the removal is offered", lambda: hub.status("oslo")["offer"]["revision"] == hub.revision)
site.start()
remove_all(NAMES)
site.must("DELETE", "/api/v1/namespaces/emptied/persistentvolumeclaims/data")
hub.do("abort")
site.until("after the loss of a claim or a delete hook, a user decides", lambda: is_undecided(site, "emptied") and is_undecided(site, "cleaned"))
check(not jobs(site, "emptied") | jobs(site, "cleaned"), "no hook runs before that")
decide(site, "emptied", "run")
decide(site, "cleaned", "skip")
site.until("they return, and the failed installation fails again", lambda: all(is_synced(site, name) for name in EXPECTED) and has_failed())
ran = {name: jobs(site, name) for name in EXPECTED}
check(ran == EXPECTED, f"an install hook runs only where it was chosen: {ran}")

hub.push(layout([], "2h"))
remove_all(NAMES)
site.must("DELETE", "/api/v1/namespaces/kube-system/configmaps/removed-applications")
hub.do("abort")
site.until("without a record, an application with data waits for a decision", lambda: is_undecided(site, "emptied"))
decide(site, "emptied", "skip")
site.until("and follows it", lambda: is_synced(site, "emptied"))
check(not jobs(site, "emptied"), "without its install hook")
site.until("so does one without a claim, because the site has had that commit", lambda: is_undecided(site, "patched"))
done()
