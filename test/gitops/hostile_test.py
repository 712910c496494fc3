#!/usr/bin/env python3
"""Small repositories and objects that ask for any amount of memory or stack, and a Source that asks for another's password."""
import resource
from follower import *

MOST_MB = 220
CHART = {"Chart.yaml": "{apiVersion: v2, name: c, version: 1.0.0}"}
LONG = "x" * 200_000


def kustomized(objects, **fields):
    return {"a.yaml": objects, "kustomization.yaml": json.dumps({"resources": ["a.yaml"], **fields})}


def copies(*paths):
    return [{"source": {"name": "a", "fieldPath": "data"}, "targets": [{"select": {"name": "a"}, "fieldPaths": paths, "options": {"create": True}}]}]


CASES = {
    "list": {"a.yaml": "[" + "1," * 2_000_000 + "1]"},
    "json": {"a.json": "[" + "{}," * 2_600_000 + "1]"},
    "resource": kustomized("[" + "1," * 500_000 + "1]"),
    "aliases": kustomized("a: &a %s\nb: [%s]" % (LONG, "*a," * 9000)),
    "replacements": kustomized(config("a", LONG), replacements=[
        {"source": {"name": "a", "fieldPath": "data"}, "targets": [{"select": {"name": "b"}, "fieldPaths": ["list.*"]}]}]),
    "deep": kustomized(config("a"), replacements=copies("a." * 100_000 + "a")),
    "annotations": kustomized(manifest("v1", "Thing", "a", list=[{"a": 1}] * 9000), commonAnnotations={"a": LONG}, configurations=["c.yaml"]) | {
        "c.yaml": "commonAnnotations: [{path: list/notes, create: true}]"},
    "vars": kustomized(config("a", LONG, notes={"a": "$(A)" * 9000}), vars=[
        {"name": "A", "objref": {"apiVersion": "v1", "kind": "ConfigMap", "name": "a"}, "fieldref": {"fieldPath": "data.value"}}]),
    "text": CHART | {"templates/a.yaml": "a: {{ range 470 }}%s{{ end }}" % LONG},
    "document": CHART | {"templates/a.yaml": "a: {{ range 190 }}%s{{ end }}" % LONG},
}
CASES["replacements"]["a.yaml"] += manifest("v1", "Thing", "b", list=[{}] * 9000)
git.commit({name + "/" + path: text for name, files in CASES.items() for path, text in files.items()})
s = Follower()
s.make("Source", "all", git={"url": git.url()})
s.must("POST", "/api/v1/namespaces/kube-system/configmaps", {"metadata": {"name": "long"}, "data": {"a": LONG}})


def megabytes(field):
    return next((int(line.split()[1]) >> 10 for line in open("/proc/%d/status" % s.process.pid) if line.startswith(field)), 0)


def refused(collection, kind, name, **spec):
    sanitized = megabytes("VmSize") > 1 << 20
    if not sanitized:  # a failure must not fill the machine
        resource.prlimit(s.process.pid, resource.RLIMIT_DATA, (megabytes("VmData") + 700 << 20, resource.RLIM_INFINITY))
    with open("/proc/%d/clear_refs" % s.process.pid, "w") as peak:
        peak.write("5")
    before = megabytes("VmRSS")
    poll(lambda: s.get(collection))
    s.must("POST", collection, {"apiVersion": "/".join(collection.split("/")[2:4]), "kind": kind, "metadata": {"name": name}, "spec": spec})

    def failure():
        status = s.get(collection + name).get("status", {})
        return "Failed" in json.dumps(status) and status["conditions"][0].get("message")
    said = poll(failure) or ""
    taken = megabytes("VmHWM") - before
    check((" too " in said or "more than" in said) and (sanitized or taken < MOST_MB), "%s: %d MB, %s" % (name, taken, said[-90:]))
    s.must("DELETE", collection + name)


for name in CASES:
    refused(APPS, "Application", name, source="all", path=name)
refused(APPS, "Application", "values", source="all", path="text", helm={"valuesFrom": [
    {"kind": "ConfigMap", "name": "long", "key": "a", "targetPath": "a%d" % n + "[1000]" * 29} for n in range(32)]})
refused("/apis/helm.cattle.io/v1/namespaces/default/helmcharts/", "HelmChart", "set", chart="https://example.com/a.tgz",
        set={"a%d" % n + "[1000]" * 29: 1 for n in range(500)})

s.must("POST", "/apis/rbac.authorization.k8s.io/v1/clusterroles", {"metadata": {"name": "only"}, "rules": [{"apiGroups": ["skerry.io"], "resources": ["sources"], "verbs": ["*"]}]})
narrow, editor = s.account_token(name="narrow", role="only"), s.account_token(name="editor", role="edit")
origin = {"git": {"url": git.url()}}
s.until("a Source needs no other right", lambda: s.make("Source", "open", "default", narrow, **origin) == 201)
s.until("an editor gives one a password", lambda: s.make("Source", "closed", "default", editor, secretRef={"name": "db"}, **origin) == 201)
check(s.make("Source", "thief", "default", narrow, secretRef={"name": "db"}, **origin) == 403, "who may not read it does not")
for what, patch, code in (("nor does he send it elsewhere", {"spec": {"git": {"url": "https://example.com/a"}}}, 403),
                          ("but he may have it fetched", {"metadata": {"annotations": {"skerry.io/sync": "now"}}}, 200)):
    check(s.call("PATCH", OWN % "default" + "sources/closed", patch, token=narrow, headers={"Content-Type": "application/merge-patch+json"})[0] == code, what)
s.must("POST", CORE + "resourcequotas", {"metadata": {"name": "none"}, "spec": {"hard": {"count/applications.skerry.io": "0"}}})
s.until("a quota keeps a tenant from rendering", lambda: s.make("Application", "a" + secrets.token_hex(4), "default", editor, source="open") == 403)
done()
