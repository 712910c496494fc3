#!/usr/bin/env python3
"""Children get their files and definitions from one commit, and an abort undoes the children that orphan their objects."""
import json

from e2e.delivery.gitops.applying import APPS, chart_archive, config_map, documents, finish_pods, helm_chart, job, resource
from fleet import Hub, Site
from lib import check, done
from remote_charts import manifest

CORE = "/api/v1/namespaces/default/"
JOBS = "/apis/batch/v1/namespaces/default/jobs/"


def claim(name):
    return resource("v1", "PersistentVolumeClaim", name, spec={"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}})


def kustomization(name, prune, **spec):
    source = {"kind": "GitRepository", "name": "flux-system", "namespace": "flux-system"}
    return json.loads(manifest("Kustomization", "flux-system/" + name, path=name, prune=prune, sourceRef=source, targetNamespace="default", **spec))


def argo(name):
    return json.loads(manifest("Application", "argocd/" + name, project="default", source={"repoURL": hub.git.url(), "path": name},
                               destination={"name": "in-cluster", "namespace": "default"}, syncPolicy={"automated": {}}))


def files(text, soak, *more, applications=()):
    """The child `till` renders the name of its only object from a variable that each commit renames."""
    fleet = {"clusters": [{"path": "root"}], "applications": list(applications), "rollout": {"waves": [{"name": "all", "soak": soak}]}}
    chart = helm_chart("values", VALUES_CHART, valuesContent="text: " + text, valuesSecrets=[{"name": "local", "keys": ["values"], "ignoreUpdates": True}])
    return {"fleet.yaml": json.dumps(fleet), "till/a.yaml": documents(config_map("${%s:=mixed}" % text, text)),
            "root/a.yaml": documents(kustomization("till", True, postBuild={"substitute": {text: "till"}}), chart, *more)}


def get(path):
    code, found = site.admin("GET", path)
    return found if code == 200 else {}


def value(name):
    return get(CORE + "configmaps/" + name).get("data", {}).get("value")


def gate(phase):
    hook = job(phase, notes={"helm.sh/hook": phase}, suspend=True)
    hook["metadata"]["namespace"] = "default"
    return hook


def passes_gate(phase):
    hub.until("the child waits while its parent runs a hook", lambda: get(JOBS + phase) and "has not applied its change" in get(TILL)["status"]["message"])
    site.patch(JOBS + phase, {"spec": {"suspend": False}})


def set_local_value(text):
    site.must("PATCH", "/api/v1/namespaces/kube-system/secrets/local?fieldManager=test", resource("v1", "Secret", "local", stringData={"values": "local: " + text}),
              headers={"Content-Type": "application/apply-patch+yaml"})


TILL = APPS + "ks.flux-system.till"
VALUES_CHART = chart_archive([config_map(phase, "{{ .Values.text }} {{ .Values.local }}", {"helm.sh/hook": phase}) for phase in ("pre-upgrade", "pre-rollback")])
hub = Hub(files("good", "0s", gate("pre-rollback")))
site = Site(hub, "oslo", hub.token("oslo"))
hub.sees("oslo", "Healthy")
finish_pods(site)
site.must("POST", CORE + "configmaps", config_map("adopted"))

hub.push(files("bad", "1h", gate("pre-upgrade"), argo("argo"), kustomization("flux", False), kustomization("cascades", True),
               applications=[{"name": "own", "path": "own", "deletionPolicy": "Orphan"}]) | {
    "argo/a.yaml": documents(config_map("argo"), config_map("uninstalled", notes={"argocd.argoproj.io/hook": "PreDelete"})),
    "flux/a.yaml": documents(config_map("flux"), config_map("adopted", "bad")),
    "cascades/a.yaml": documents(config_map("cascades"), kustomization("nested", False)),
    "nested/a.yaml": documents(config_map("nested"), claim("nested"), resource("v1", "Secret", "key")),
    "own/a.yaml": documents(config_map("own"), helm_chart("inner", chart_archive([config_map("inner"), claim("inner")])))})
passes_gate("pre-upgrade")
CREATED = ["argo", "flux", "cascades", "nested", "own", "inner"]
hub.until("the bad commit is applied", lambda: all(map(value, CREATED)) and value("till") == "bad" and "soaking" in hub.status()["message"])
set_local_value("one")
hub.until("a value changes at the site", lambda: value("pre-upgrade") == "bad one")

hub.do("abort")
passes_gate("pre-rollback")
hub.until("the objects of the new children are deleted", lambda: not any(map(value, CREATED)) and value("till") == "good")
check(get(TILL)["status"]["progress"]["run"] == 3 and not value("mixed"), "the child has applied only what the commits describe")
hub.until("values that have never been applied together are a rollback too", lambda: value("pre-rollback") == "good one")
REMAINS = {"ConfigMap default/adopted": "configmaps/adopted", **{"PersistentVolumeClaim default/" + name: "persistentvolumeclaims/" + name for name in ("nested", "inner")}}
hub.until("the hub names the objects that stay", lambda: all(name + " stays" in json.dumps(hub.status("oslo")) for name in REMAINS))
hub.sees("oslo", "Degraded")
site.stop()
site.start()
set_local_value("two")
hub.until("a later change at the site is an upgrade", lambda: value("pre-upgrade") == "good two")
check(all(get(CORE + path) for path in REMAINS.values()) and not value("uninstalled"), "no data is deleted, and no delete hook runs")
check(get(CORE + "secrets/key"), "a Secret stays with the claim that may need it")
check(get(APPS + "own") and get(APPS + "ks.flux-system.flux"), "the report survives a restart")
site.must("DELETE", CORE + "persistentvolumeclaims/inner")
hub.until("it ends when the object is deleted", lambda: not get(APPS + "own"))

hub.push(files("fixed", "0s", argo("argo"), kustomization("flux", False)))
hub.reaches("Complete")
hub.sees("oslo", "Healthy")
hub.until("or with the next commit", lambda: value("argo") and value("flux") and not get(APPS + "ks.default.nested"))
hub.push(files("fixed", "0s"))
hub.until("a commit removes the children", lambda: not get(APPS + "argo-argo") and not get(APPS + "ks.flux-system.flux"))
check(value("argo") and value("flux") and get(CORE + "persistentvolumeclaims/nested"), "and that orphans their objects")

hub.reaches("Complete")
site.stop()
hub.push(files("worse", "1h", gate("post-install"), argo("argo")))
hub.reaches("Progressing")
site = Site(hub, "bergen", hub.token("bergen"))
hub.until("a new site never finishes installing a bad commit", lambda: value("argo") and get(JOBS + "post-install"))
hub.do("abort")
hub.until("it cannot know what is safe to delete, and reports that", lambda: "ConfigMap default/argo stays" in json.dumps(hub.status("bergen")))
done()
