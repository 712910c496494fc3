#!/usr/bin/env python3
"""Install hooks and Jobs run once for each release, whichever Application has it and wherever it is rendered."""
import json

from e2e.delivery.gitops.applying import APPS, chart_archive, config_map, deployment, documents, finish_pods, helm_chart, job, resource
from fleet import Hub, Site
from lib import check, done

CHART = "{apiVersion: v2, name: top, version: 1.0.0}"
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}


def release(name):
    return [deployment(name, replicas=0), *(job(f"{name}-{event}", notes={"helm.sh/hook": "pre-" + event}) for event in ("install", "upgrade"))]


def files(name="first", namespace="default"):
    applications = [{"name": name, "path": "chart", "targetNamespace": namespace, "helm": {"releaseName": "till"}, "pruneLimit": "100%"},
                    {"name": name + "-jobs", "path": "jobs"}, *({"name": other, "path": other} for other in ("children", "packed", "spare", "extra", "more"))]
    chart = chart_archive([*release("child"), config_map("mode", "{{ .Release.IsInstall }}"), resource("v1", "PersistentVolumeClaim", "data", spec=CLAIM)])
    return {"fleet.yaml": json.dumps({"applications": applications, "rollout": {"waves": [{"name": "all", "soak": "0s"}]}}),
            "children/a.yaml": documents(helm_chart("child", chart, targetNamespace=namespace))}


def runs_of(commit):
    runs.clear()
    hub.push(commit)
    hub.reaches("Complete")
    return sorted(runs)


def value(namespace, name):
    return oslo.must("GET", f"/api/v1/namespaces/{namespace}/configmaps/{name}")["data"]["value"]


hub = Hub({"fleet.yaml": "applications: [{name: spare, path: spare}]", **{name + "/a.yaml": documents(config_map(name)) for name in ("spare", "extra", "more")}})
oslo = Site(hub, "oslo", hub.token("oslo"))
hub.sees("oslo", "Healthy")
oslo.must("POST", "/api/v1/namespaces", {"metadata": {"name": "other"}})
runs = finish_pods(oslo)
SEED = documents(job("seed", ttlSecondsAfterFinished=0))
ran = runs_of(files() | {"chart/Chart.yaml": CHART, "chart/templates/a.yaml": documents(*release("till")), "jobs/a.yaml": documents(config_map("jobs")), "jobs/seed.yaml": SEED,
                         "packed/Chart.yaml": CHART, "packed/charts/till.tgz": chart_archive([config_map("packed", "{{ .Release.IsUpgrade }}")])})
check(ran == ["child-install", "seed", "till-install"], f"the releases are installed: {ran}")
hub.until("the Job's TTL deletes it", lambda: oslo.admin("GET", "/apis/batch/v1/namespaces/default/jobs/seed")[0] == 404)

ran = runs_of(files("second") | {"packed/values.yaml": "changed: true"})
check(ran == ["till-upgrade"], f"renamed applications run neither install hooks nor completed Jobs: {ran}")
check(value("default", "packed") == "true", "a packed dependency sees that it is upgraded")
hub.until("the former ones are gone", lambda: all(oslo.admin("GET", APPS + name)[0] == 404 for name in ("first", "first-jobs")))
check(runs_of({"jobs/seed.yaml": None, "spare/seed.yaml": SEED}) == [], "a Job that moves to another application does not run again")
runs_of({"spare/seed.yaml": None})
check(runs_of({"spare/seed.yaml": SEED}) == ["seed"], "but one that is removed and added again does")

ran = runs_of(files("second", "other"))
check(ran == ["child-install", "till-install"] and value("other", "mode") == "true", f"a release in another namespace is installed: {ran}")
ran = runs_of(files("second"))
check("child-install" not in ran and value("default", "mode") == "false", f"unless its claim is there already: {ran}")
done()
