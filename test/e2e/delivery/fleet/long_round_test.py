#!/usr/bin/env python3
"""A rollout survives one retried failure and rolls back past many commits, while the site's own Source still moves forward."""
import json

from e2e.delivery.gitops.applying import config_map, documents, job, resource
from e2e.delivery.gitops.git_server import GitServer
from fleet import Hub, Site
from lib import IP, check, done, temp_dir


def own(kind, name, notes=None, **spec):
    return resource("skerry.io/v1", kind, name, metadata={"name": name, "namespace": "kube-system", "annotations": notes or {}}, spec=spec)


def migrated(name, text):
    return documents(config_map(name, text), config_map(name + "-hook", text, {"helm.sh/hook": "pre-upgrade"}))


def files(text, soak, *more):
    children = [own("Source", "other", {"skerry.io/fetch": "site"}, git={"url": other.url()}),
                own("Application", "other", source="other", path="other", targetNamespace="default"), *more]
    return {"fleet.yaml": json.dumps({"applications": [{"name": "till", "path": "till"}], "rollout": {"waves": [{"name": "all", "soak": soak}]}}),
            "till/a.yaml": migrated("till", text) + documents(*children)}


def get(path):
    code, found = site.admin("GET", path)
    return found if code == 200 else {}


def value(name):
    return get("/api/v1/namespaces/default/configmaps/" + name).get("data", {}).get("value")


def soaks(text):
    hub.until(f"{text} soaks", lambda: value("till") == text and hub.status()["revision"] == hub.revision and "soaking" in hub.status()["message"])


hub = Hub({"fleet.yaml": json.dumps({"applications": [{"name": "till", "path": "till"}]}), "till/a.yaml": migrated("till", "v0")})
other = GitServer(temp_dir(), IP)
other.commit({"other/a.yaml": migrated("other", "old"), "flaky/a.yaml": documents(job("flaky", "Pending", {"helm.sh/hook": "pre-install"}))})
hub.push(files("v0", "0s"))
hub.reaches("Complete")
site = Site(hub, "oslo", hub.token("oslo"))
hub.sees("oslo", "Healthy")

hub.push(files("v1", "1h", own("Application", "flaky", source="other", path="flaky", targetNamespace="default", retry={"limit": 3, "backoff": {"duration": "3s"}})))
PODS = "/api/v1/namespaces/default/pods"
for phase in "Failed", "Succeeded":
    pods = hub.until("a hook runs", lambda: [pod for pod in get(PODS)["items"] if pod["status"]["phase"] == "Pending"])
    site.patch(f"{PODS}/{pods[0]['metadata']['name']}/status", {"status": {"phase": phase}})
soaks("v1")
for text in "v2", "v3", "v4", "v5":
    hub.push(files(text, "1h"))
    soaks(text)
hub.do("abort")
hub.until("the site rolls back five commits", lambda: value("till") == "v0")
check(value("till-hook") == "v5", "without the old migration")

commit = other.commit({"other/a.yaml": migrated("other", "new")})
site.patch("/apis/skerry.io/v1/namespaces/kube-system/sources/other", {"metadata": {"annotations": {"skerry.io/sync": commit}}})
hub.until("its own Source gets a commit meanwhile", lambda: value("other") == "new")
check(value("other-hook") == "new", "which is an upgrade")
done()
