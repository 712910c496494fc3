#!/usr/bin/env python3
"""An installed Application notices changes in what it relies on: CRDs, dependencies, its Source and its values."""
from applying import config_map, documents, job, resource
from follower import APPS, CORE, OWN, Follower, git
from lib import check, done

HAS_MONITORS = '.Capabilities.APIVersions.Has "shop.example/v1/Monitor"'
OPTIONAL = "{{ if " + HAS_MONITORS + " }}\n%s{{ end }}\n"
CHARTS = {
    "same": documents(config_map("same", "{{ .Release.Revision }}")) + OPTIONAL % "",
    "adds": documents(config_map("adds")) + OPTIONAL % documents(config_map("optional")),
    "named": documents(config_map("{{ .Values.old }}")),
}
VALUES = {"valuesFrom": [{"kind": "ConfigMap", "namespace": "default", "name": "values", "key": "value"}]}

git.commit({"root/a.yaml": documents(config_map("values", "old: named"))} | {name + "/templates/a.yaml": text for name, text in CHARTS.items()}
           | {name + "/Chart.yaml": "{apiVersion: v2, name: till, version: 1.0.0}" for name in CHARTS})
s = Follower("--gitops", git.url(), "--gitops-path", "root")
for name in "same", "adds":
    s.make("Application", name, source="gitops", path=name, targetNamespace="default")
    s.becomes(f"the chart {name} is installed", "Synced", name=name)

s.must("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", resource("apiextensions.k8s.io/v1", "CustomResourceDefinition", "monitors.shop.example", spec={
    "group": "shop.example", "scope": "Namespaced", "names": {"kind": "Monitor", "plural": "monitors"},
    "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}]}))
s.until("a chart reports a CRD that it has missed", lambda: "skerry gitops sync kube-system/adds" in str(s.get(APPS + "adds")["status"].get("notes")))
check(s.gitops("sync")[0] == 0 and not s.value("optional"), "a sync of everything does not upgrade it")
check(s.gitops("sync", "kube-system/adds")[0] == 0 and s.value("optional"), "one by its name does")
check(not any("notes" in s.get(APPS + name)["status"] for name in ("same", "adds")) and s.value("same") == "1", "a chart whose objects would not differ is left alone")

s.patch(APPS + "adds", {"spec": {"dependsOn": ["same"], "timeout": "1s"}})
s.must("DELETE", APPS + "same")
s.becomes("a dependency that is deleted is reported", "Synced", name="adds", says="the Application same does not exist")
s.until("and degrades the Application", lambda: s.get(APPS + "adds")["status"]["health"] == "Degraded")
s.patch(APPS + "adds", {"spec": {"dependsOn": None}})
s.becomes("until it is removed from dependsOn", "Synced", name="adds", says="applied and healthy")

s.kubectl("create", "rolebinding", "gitops", "--clusterrole=edit", "--serviceaccount=default:default")
s.patch("/api/v1/namespaces/default", {"metadata": {"annotations": {"skerry.io/source-hosts": "127.0.0.1"}}})
s.make("Source", "own", "default", git={"url": git.url()})
s.make("Application", "named", "default", source="own", path="named", helm=VALUES)
s.becomes("a tenant's chart takes its values from the root", "Synced", name="named", ns="default")
s.gitops("suspend", "gitops")
commit = git.commit({"root/a.yaml": documents(config_map("values", "new: named")), "named/templates/a.yaml": documents(config_map("{{ .Values.new | default `mixed` }}"))})
s.patch(OWN % "default" + "sources/own", {"metadata": {"annotations": {"skerry.io/sync": commit}}})  # The root's Source is behind.
s.becomes("nothing is pruned while new values are pending", "PruneDeferred", commit, name="named", ns="default", says="ConfigMap default/values")
check(s.value("named"), "so the object that they want stays")
s.gitops("resume", "gitops")
s.until("the values arrive", lambda: s.value("named") and not s.value("mixed"))

s.patch(OWN % "default" + "sources/own", {"spec": {"git": {"tag": "missing"}}})
s.patch(OWN % "default" + "applications/named", {"spec": {"helm": {"values": {"new": "later"}}}})
s.becomes("it is not ready if its new version is missing", "SourceNotReady", name="named", ns="default", says="missing")
check(s.value("named") and not s.value("later"), "and the old chart does not get the new values")
s.patch(OWN % "default" + "sources/own", {"spec": {"git": {"tag": None}}})
s.until("until the version is corrected", lambda: s.value("later"))

s.must("POST", "/api/v1/namespaces", {"metadata": {"name": "platform", "annotations": {"skerry.io/source-hosts": "127.0.0.1"}}})
s.kubectl("create", "rolebinding", "platform", "--clusterrole=edit", "--serviceaccount=platform:default")
git.commit({"platform/a.yaml": documents(config_map("supplied", "new: kept"))})
s.make("Source", "own", "platform", git={"url": git.url()}, interval="1h")
s.make("Application", "values", "platform", source="own", path="platform", targetNamespace="default")
s.becomes("another tenant supplies values", "Synced", name="values", ns="platform")
s.patch(OWN % "default" + "applications/named", {"spec": {"pruneLimit": "100%", "helm": {"values": None, "valuesFrom": [VALUES["valuesFrom"][0] | {"name": "supplied"}]}}})
s.until("the chart uses them", lambda: s.value("kept") and not s.value("later"))
kept = s.get(CORE + "configmaps/kept")["metadata"]["uid"]
commit = git.commit({"platform/a.yaml": "{", "named/templates/a.yaml": documents(config_map("{{ .Values.newer | default `mixed` }}"))})
s.patch(OWN % "default" + "sources/own", {"metadata": {"annotations": {"skerry.io/sync": commit}}})
s.becomes("nothing is pruned while that tenant cannot render", "PruneDeferred", commit, name="named", ns="default", says="platform/values may be outdated")
s.kill()
s.start()
s.gitops("suspend", "platform/values")
s.becomes("or has not applied them", "PruneDeferred", s.push({"platform/a.yaml": documents(config_map("supplied", "newer: kept"))}), name="named", ns="default", says="ConfigMap default/supplied")
s.gitops("resume", "platform/values")
s.until("its values arrive", lambda: not s.value("mixed"))
check(s.get(CORE + "configmaps/kept")["metadata"]["uid"] == kept, "and the object has never been deleted, even by a restart")


def successor(path, name="next"):
    return resource("skerry.io/v1", "Application", name, metadata={"name": name, "namespace": "platform"},
                    spec={"source": "own", "path": path, "targetNamespace": "default"})


def defers(what, key, files):
    commit = s.push(files | {"named/templates/a.yaml": documents(config_map("{{ .Values.%s | default `mixed` }}" % key))})
    s.becomes(what, "PruneDeferred", commit, name="named", ns="default")


s.becomes("the root adds another supplier", "Synced", s.push({"root/b.yaml": documents(successor("next")), "next/a.yaml": documents(config_map("spare"))}))
defers("nor while the values move to it and it cannot render", "third", {"platform/a.yaml": documents(config_map("other")), "next/a.yaml": "{"})
s.push({"next/a.yaml": documents(config_map("supplied", "third: kept"))})
s.until("they have moved", lambda: not s.value("mixed"))
s.gitops("suspend", "gitops")
defers("nor while the supplier waits for its own path", "fourth", {"root/b.yaml": documents(successor("last")), "last/a.yaml": documents(config_map("supplied", "fourth: kept"))})
s.gitops("resume", "gitops")
s.until("it gets the path", lambda: not s.value("mixed"))
defers("nor while the root replaces it with one that cannot render", "fifth", {"root/b.yaml": documents(successor("other", "renamed")), "other/a.yaml": "{"})
s.push({"other/a.yaml": documents(config_map("supplied", "fifth: kept"))})
s.until("that one takes the values over", lambda: not s.value("mixed"))
check(s.get(CORE + "configmaps/kept")["metadata"]["uid"] == kept, "the object is still the same")


def waves(service, timeout, holder, files):
    children = [resource("skerry.io/v1", "Application", name, metadata={"name": name, "namespace": ns, "annotations": {"skerry.io/wave": wave}},
                         spec={"source": source, "path": name, "targetNamespace": "default", "timeout": timeout, "pruneLimit": "100%"})
                for name, ns, source, wave in sorted({("early", "default", "own", "1"), ("late", "kube-system", "gitops", "2"),
                                                      (holder, "default", "own", "1" if holder == "early" else "2")})]
    return s.push({"root/c.yaml": documents(*children), "late/a.yaml": documents(config_map("late")),
                   "early/a.yaml": documents(resource("v1", "Service", service, spec={"type": "NodePort", "ports": [{"port": 80, "nodePort": 30080}]})),
                   **files, holder + "/b.yaml": documents(config_map("moving"))})


s.becomes("the root has children in two waves", "Synced", waves("old", "10m", "early", {}))
moving = s.until("with an object", lambda: s.get(CORE + "configmaps/moving"))["metadata"]["uid"]
s.becomes("the later wave does not keep the earlier child from freeing its node port", "Synced", waves("new", "11m", "heir", {"early/b.yaml": None}))
s.until("for its renamed Service", lambda: s.get(CORE + "services/new") and not s.get(CORE + "services/old"))
check(s.get(CORE + "configmaps/moving")["metadata"]["uid"] == moving, "while an object that moves to the later wave stays")
FAILING = {"early/c.yaml": documents(job("check", notes={"skerry.io/wave": "1"}, activeDeadlineSeconds=1))}
s.becomes("the earlier child fails after another rename", "RolledBack", waves("bad", "12m", "heir", FAILING), name="early", ns="default")
s.until("and its rollback frees the port too", lambda: s.get(CORE + "services/new") and not s.get(CORE + "services/bad"))
done()
