#!/usr/bin/env python3
"""Applications with pods: waves, dependencies, the return to the last healthy state, a chart's values and hooks."""
from follower import *

JOBS = "/apis/batch/v1/namespaces/%s/jobs/"
SECRET = "${from}$${from}${from.x}${other}"
LATE = {"argocd.argoproj.io/sync-wave": "1"}
commit = git.commit({"site/web.yaml": deployment("web", ready=False), "site/late.yaml": config("late", notes=LATE), "after/a.yaml": config("after")})
s = Follower("--gitops", git.url(), "--gitops-path", "site", node=True)
s.make("Application", "after", source="gitops", path="after", targetNamespace="default", dependsOn=["gitops"])

s.becomes("a wave is waited for", "Progressing", commit, says="0 of 1 pods are available")
s.becomes("and so is an Application", "DependencyNotReady", name="after")
check(not s.value("late") and not s.value("after"), "what follows is not there")
good = s.push({"site/web.yaml": deployment("web")})
s.becomes("the next commit need not wait, and cures it", "Synced", good, name="after")
check(s.value("late") and s.value("after"), "what follows is there")

print("return")
s.must("POST", CORE + "configmaps", {"metadata": {"name": "adopted"}})
bad = s.push({"site/web.yaml": deployment("web", ready=False) + config("new") + config("adopted"), "site/late.yaml": config("late", "2", notes=LATE)})
s.becomes("pods do not become ready", "Progressing", bad, says="old pods wait")
git.down = True
s.patch(APPS + "gitops", {"spec": {"timeout": "1s"}})
s.kill()
s.start()
status = s.becomes("killed and offline, it returns", "RolledBack", bad, says="Deployment default/web")
s.patch(APPS + "gitops", {"spec": {"timeout": "5m"}})
s.until("to the last healthy state", lambda: "readinessProbe" not in str(s.get(DEPLOYMENTS + "web")["spec"]) and not s.value("new"))
check(good in status["appliedRevision"] and s.value("late") == "1" and s.value("adopted"), "later waves never came, and what it had not made stays")
git.down = False
again = s.becomes("a commit that changes nothing", "RolledBack", s.push({"README": "hello"}))
check(again["progress"]["run"] == status["progress"]["run"], "is no reason to try again")
s.becomes("a revert is", "Synced", s.push({"site/web.yaml": deployment("web"), "site/late.yaml": config("late", notes=LATE)}))
for script in "true", "echo again":
    s.becomes("a Job that may be replaced: " + script, "Synced", s.push({"site/job.yaml": job("once", {"skerry.io/replace": "true"}, script)}))
check("echo again" in str(s.get(JOBS % "default" + "once")["spec"]), "it is the new one")
s.patch(APPS + "gitops", {"spec": {"ignore": [{"kind": "Job", "paths": ["/spec/suspend"]}]}})
s.becomes("what has paused", "Progressing", s.push({"site/paused.yaml": job("paused", script="false", suspend=True)}), says="suspended")
s.patch(JOBS % "default" + "paused", {"spec": {"suspend": False}})
s.becomes("and then fails is not waited for", "RolledBack", says="Job default/paused")
git.commit({"site/paused.yaml": None})

print("a chart")


def hook(when, weight, policy="before-hook-creation"):
    return {"helm.sh/hook": when, "helm.sh/hook-weight": str(weight), "helm.sh/hook-delete-policy": policy}


commit = s.push({
    "chart/Chart.yaml": "apiVersion: v2\nname: till\nversion: 1.0.0\n", "chart/values.yaml": "{a: chart, b: chart, c: chart, d: chart, e: chart, script: 'true'}",
    "north.yaml": "{b: file, c: file}",
    "chart/templates/all.yaml": config("values", "{{ .Values.a }} {{ .Values.b }} {{ .Values.c }} {{ .Values.d }} {{ .Values.e }}")
    + config("password", "{{ randAlphaNum 16 }}") + config("kept", notes={"helm.sh/resource-policy": "keep"})
    + config("tools", notes=hook("pre-install", -1, "hook-succeeded")) + config("farewell", notes=hook("post-delete", 0))
    + job("gate", hook("pre-install", 1, "hook-succeeded"), suspend=True) + job("migrate", hook("post-install,pre-upgrade", 0), "{{ .Values.script }}")})
s.becomes("it is fetched", "Synced", commit)
SYSTEM = "/api/v1/namespaces/kube-system/"
s.must("POST", SYSTEM + "configmaps", {"metadata": {"name": "till"}, "data": {"values.yaml": "{c: map, d: map, e: map}"}})
s.make("Application", "till", source="gitops", path="chart", targetNamespace="till", createNamespace=True, variables={"from": "spec"}, helm={
    "valuesFiles": ["../north.yaml"], "values": {"e": "${from}"},
    "valuesFrom": [{"kind": "ConfigMap", "name": "till"}, {"kind": "Secret", "name": "till", "key": "d", "targetPath": "d"}]})
s.becomes("its values are waited for", "InputsNotReady", name="till", says="Secret kube-system/till")
s.must("POST", SYSTEM + "secrets", {"metadata": {"name": "till"}, "stringData": {"d": SECRET}})
s.becomes("and a hook", "Progressing", name="till", says="Job till/gate")
check(s.value("tools", "till") and not s.value("values", "till"), "which has the hooks before it, and nothing else")
s.patch(JOBS % "till" + "gate", {"spec": {"suspend": False}})
s.becomes("it is installed", "Synced", name="till")
check(s.value("values", "till") == f"chart file map {SECRET} spec", "with values in their order, and a Secret's as they are")
check(not s.value("tools", "till") and not s.get(JOBS % "till" + "gate"), "hooks are removed as they ask")
password, migration = s.value("password", "till"), s.get(JOBS % "till" + "migrate")["metadata"]["uid"]
s.becomes("a commit elsewhere", "Synced", s.push({"README": "again"}), name="till")
check(s.get(JOBS % "till" + "migrate")["metadata"]["uid"] == migration, "runs no hook")
s.patch(SYSTEM + "secrets/till", {"stringData": {"d": "changed"}})
s.until("a changed Secret is an upgrade", lambda: "changed" in s.value("values", "till"))
check(s.get(JOBS % "till" + "migrate")["metadata"]["uid"] != migration and s.value("password", "till") == password, "with its hook, and the same password")
s.patch(APPS + "till", {"spec": {"helm": {"values": {"script": "false", "e": "never"}}}})
s.becomes("a hook fails", "RolledBack", name="till", says="Job till/migrate")
check("never" not in s.value("values", "till"), "and nothing follows")
first = s.get("/api/v1/namespaces/till")["metadata"]["uid"]
s.must("DELETE", "/api/v1/namespaces/till")
s.until("its namespace is made again", lambda: s.get("/api/v1/namespaces/till").get("metadata", {}).get("uid", first) != first and s.value("kept", "till"))
s.must("DELETE", APPS + "till")
s.until("it is deleted", lambda: not s.get(APPS + "till"))
check(not s.value("values", "till") and s.value("kept", "till") and s.value("farewell", "till"), "with its last hook, and but for what is to be kept")
done()
