#!/usr/bin/env python3
"""An installed Application notices changes in what it relies on: CRDs, dependencies, its Source and its values."""
from applying import config_map, documents, resource
from follower import APPS, OWN, Follower, git
from lib import check, done

HAS_MONITORS = '.Capabilities.APIVersions.Has "shop.example/v1/Monitor"'
OPTIONAL = "{{ if " + HAS_MONITORS + " }}\n%s{{ end }}\n"
CHARTS = {
    "adds": documents(config_map("adds", "{{ .Release.Revision }}")) + OPTIONAL % documents(config_map("adds-optional")),
    "hooks": documents(config_map("hooks"), config_map("hook", notes={"helm.sh/hook": "pre-upgrade"})) + OPTIONAL % documents(config_map("hooks-optional")),
    "replaces": OPTIONAL % (documents(config_map("replaces-optional")) + "{{ else }}\n" + documents(config_map("replaces"))),
    "named": documents(config_map("{{ .Values.old }}")),
}
VALUES = {"valuesFrom": [{"kind": "ConfigMap", "namespace": "default", "name": "values", "key": "value"}]}

git.commit({"root/a.yaml": documents(config_map("values", "old: named"))} | {name + "/templates/a.yaml": text for name, text in CHARTS.items()}
           | {name + "/Chart.yaml": "{apiVersion: v2, name: till, version: 1.0.0}" for name in CHARTS})
s = Follower("--gitops", git.url(), "--gitops-path", "root")
for name in CHARTS:
    s.make("Application", name, source="gitops", path=name, targetNamespace="default", helm=VALUES if name == "named" else {})
    s.becomes(f"the chart {name} is installed", "Synced", name=name)

s.must("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", resource("apiextensions.k8s.io/v1", "CustomResourceDefinition", "monitors.shop.example", spec={
    "group": "shop.example", "scope": "Namespaced", "names": {"kind": "Monitor", "plural": "monitors"},
    "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}]}))
s.until("a chart adds the objects that depend on a new CRD", lambda: s.value("adds-optional"))
check(s.value("adds") == "1", "and changes nothing else")
for name in "replaces", "hooks":
    s.until(f"the chart {name} only reports it", lambda name=name: "skerry gitops sync kube-system/" + name in str(s.get(APPS + name)["status"].get("notes")))
    check(s.value(name) and not s.value(name + "-optional") and not s.value("hook"), "and stays as it is")
    check(s.gitops("sync", "kube-system/" + name)[0] == 0 and s.value(name + "-optional"), "until it is synced")
    check("notes" not in s.get(APPS + name)["status"], "which ends the report")

s.patch(APPS + "adds", {"spec": {"dependsOn": ["hooks"], "timeout": "1s"}})
s.must("DELETE", APPS + "hooks")
s.becomes("a dependency that is deleted is reported", "Synced", name="adds", says="the Application hooks does not exist")
s.until("and degrades the Application", lambda: s.get(APPS + "adds")["status"]["health"] == "Degraded")
s.patch(APPS + "adds", {"spec": {"dependsOn": None}})
s.becomes("until it is removed from dependsOn", "Synced", name="adds", says="applied and healthy")

s.gitops("suspend", "gitops")
commit = s.push({"root/a.yaml": documents(config_map("values", "new: named")), "named/templates/a.yaml": documents(config_map("{{ .Values.new | default `mixed` }}"))})
s.becomes("nothing is pruned while new values are pending", "PruneDeferred", commit, name="named", says="ConfigMap default/values")
check(s.value("named"), "so the object that they want stays")
s.gitops("resume", "gitops")
s.until("the values arrive", lambda: s.value("named") and not s.value("mixed"))

s.make("Source", "own", git={"url": git.url()})
s.patch(APPS + "named", {"spec": {"source": "own"}})
s.becomes("a chart has its own Source", "Synced", name="named")
s.patch(OWN % "kube-system" + "sources/own", {"spec": {"git": {"tag": "missing"}}})
s.patch(APPS + "named", {"spec": {"helm": {"values": {"new": "later"}}}})
s.becomes("it is not ready if its new version is missing", "SourceNotReady", name="named", says="missing")
check(s.value("named") and not s.value("later"), "and the old chart does not get the new values")
s.patch(OWN % "kube-system" + "sources/own", {"spec": {"git": {"tag": None}}})
s.until("until the version is corrected", lambda: s.value("later"))
done()
