#!/usr/bin/env python3
"""The settings with which users of Argo CD, Flux and k3s keep objects when something else is removed."""
import base64

from applying import chart_archive, config_map, create, documents
from follower import APPS, CORE, Follower, git
from lib import check, done

ARGO = "/apis/argoproj.io/v1alpha1/namespaces/argocd/"
CHARTS = "/apis/helm.cattle.io/v1/namespaces/kube-system/helmcharts/"
SECRETS = "/api/v1/namespaces/kube-system/secrets/"
FINALIZERS = ["resources-finalizer.argocd.argoproj.io"]
CHART = "{apiVersion: v2, name: till, version: 1.0.0}"


def spec_of(path, *options, **policy):
    return {"project": "default", "destination": {"server": "https://kubernetes.default.svc", "namespace": "default"},
            "source": {"repoURL": git.url(), "path": path}, "syncPolicy": {"automated": {"prune": True}, "syncOptions": list(options), **policy}}


def create_argo(kind, name, spec):
    body = {"apiVersion": "argoproj.io/v1alpha1", "kind": kind, "metadata": {"name": name, "finalizers": FINALIZERS}, "spec": spec}
    s.until(f"{kind} {name} is created", lambda: s.admin("POST", ARGO + kind.lower() + "s", body)[0] == 201)


def add_dependent(owner):
    reference = {"apiVersion": "v1", "kind": "ConfigMap", "name": owner, "uid": s.get(CORE + "configmaps/" + owner)["metadata"]["uid"]}
    s.must("POST", CORE + "configmaps", {"metadata": {"name": owner + "-data", "ownerReferences": [reference]}, "data": {"value": "rows"}})


def is_orphan(name):
    return s.value(name) and not s.get(CORE + "configmaps/" + name)["metadata"].get("ownerReferences")


def delete(path):
    s.must("DELETE", path)
    s.until(path + " is deleted", lambda: not s.get(path))


def chart_says(what, words):
    s.until(what, lambda: words in str(s.get(CHARTS + "till").get("status")))


NAMES = ("emptied", "handed", "owner", "undeleted", "child", "released")
git.commit({**{name + "/a.yaml": documents(config_map(name)) for name in NAMES[:-1]}, "emptied/README.md": "empty",
            "handed/b.yaml": documents(config_map("handed-rest")), "owner/b.yaml": documents(config_map("owner-rest")),
            "chart/Chart.yaml": CHART, "chart/templates/a.yaml": documents(config_map("released"))})
s = Follower("--gitops-kinds", "flux,argo-cd")
s.namespace("argocd")
create_argo("Application", "emptied", spec_of("emptied", "CreateNamespace=true", managedNamespaceMetadata={"labels": {"team": "shop"}}))
create_argo("Application", "handed", spec_of("handed"))
create_argo("Application", "owner", spec_of("owner", "PrunePropagationPolicy=orphan"))
create_argo("Application", "undeleted", spec_of("undeleted"))
create_argo("ApplicationSet", "set", {"generators": [{"list": {"elements": [{"name": "child"}]}}], "syncPolicy": {"applicationsSync": "create-update"},
                                      "template": {"metadata": {"name": "{{name}}"}, "spec": spec_of("child")}})
create(s, "GitRepository", "work", url=git.url(), ref={"branch": "main"})
create(s, "HelmRelease", "till", chart={"spec": {"chart": "./chart", "sourceRef": {"kind": "GitRepository", "name": "work"}}},
       uninstall={"deletionPropagation": "orphan"})
s.until("everything is applied", lambda: all(map(s.value, NAMES)))
add_dependent("owner")
add_dependent("released")

print("pruning")
s.patch(ARGO + "applications/handed", {"spec": {"syncPolicy": {"automated": None}}})
s.until("one Application is manual", lambda: s.get(APPS + "argo-handed")["spec"].get("manual"))
commit = s.push({"emptied/a.yaml": None, "handed/a.yaml": None, "owner/a.yaml": None})
s.patch(ARGO + "applications/handed", {"metadata": {"annotations": {"argocd.argoproj.io/refresh": "normal"}}})
s.until("an empty rendering needs a confirmation", lambda: s.get(APPS + "argo-emptied")["status"].get("pruneToken"))
check(s.value("emptied"), "although managedNamespaceMetadata adds a Namespace to it")
s.until("PrunePropagationPolicy=orphan keeps dependents", lambda: not s.value("owner") and is_orphan("owner-data"))
s.patch(ARGO + "applications/handed", {"spec": {"syncPolicy": {"automated": {"prune": True}, "syncOptions": ["Prune=false"]}}})
s.becomes("Prune=false comes together with a removal", "Synced", commit, "argo-handed")
check(s.value("handed"), "and keeps the removed object")

print("deletion")
s.patch(ARGO + "applications/undeleted", {"spec": {"source": {"path": "missing"}, "syncPolicy": {"syncOptions": ["Delete=false"]}}})
delete(ARGO + "applications/undeleted")
check(s.value("undeleted"), "Delete=false counts even if it was never applied")
delete(ARGO + "applicationsets/set")
check(not s.get(ARGO + "applications/child")["metadata"].get("ownerReferences") and s.value("child"), "the Applications of a protected set outlive it")
delete("/apis/helm.toolkit.fluxcd.io/v2/namespaces/default/helmreleases/till")
check(not s.value("released") and is_orphan("released-data"), "deletionPropagation: orphan keeps dependents")

print("HelmChart")
s.must("POST", SECRETS, {"metadata": {"name": "values"}, "stringData": {"v": "database: true"}})
ARCHIVE = chart_archive([config_map("web", "{{ .Values.word }}")], "\n{{ if .Values.database }}\n" + documents(config_map("database")) + "\n{{ end }}\n")
s.must("POST", CHARTS, {"apiVersion": "helm.cattle.io/v1", "kind": "HelmChart", "metadata": {"name": "till"}, "spec": {
    "chartContent": base64.b64encode(ARCHIVE).decode(), "targetNamespace": "default", "set": {"word": "one"},
    "valuesSecrets": [{"name": "values", "keys": ["v"], "ignoreUpdates": True}]}})
s.until("a Secret's values enable an object", lambda: s.value("database"))
s.must("DELETE", SECRETS + "values")
chart_says("its deletion is reported", "there is no Secret")
check(s.value("database") and s.get(CHARTS + "till")["status"]["conditions"][0]["status"] != "True", "and starts no upgrade")
s.patch(CHARTS + "till", {"spec": {"set": {"word": "two"}}})
s.until("a change of the HelmChart does, as in k3s", lambda: s.value("web") == "two" and not s.value("database"))
UNMANAGED = "helmcharts.helm.cattle.io/unmanaged"
s.patch(CHARTS + "till", {"metadata": {"annotations": {UNMANAGED: ""}}, "spec": {"set": {"word": "three"}}})
chart_says("it is unmanaged", "Unmanaged")
check(s.value("web") == "two", "and not upgraded")
s.patch(CHARTS + "till", {"metadata": {"annotations": {UNMANAGED: None}}})
s.until("until the annotation is removed", lambda: s.value("web") == "three" and "Unmanaged" not in str(s.get(CHARTS + "till")["status"]))
s.patch(CHARTS + "till", {"metadata": {"annotations": {UNMANAGED: ""}}})
chart_says("it is unmanaged again", "Unmanaged")
delete(CHARTS + "till")
s.until("its Application is deleted", lambda: not s.get(APPS + "helm-till"))
check(s.value("web") == "three", "but nothing is uninstalled")
done()
