#!/usr/bin/env python3
"""Helm's release Secrets for what an Application installs, and charts that Helm installs but server-side apply refuses."""
import base64
import gzip
import io
import json
import os
import tarfile

from follower import APPS, CORE, DEPLOYMENTS, Follower
from lib import check, done, poll

CHARTS = "/apis/helm.cattle.io/v1/namespaces/kube-system/helmcharts/"
MAP = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: %s}\ndata: {value: '%s'}\n"
HOOK = "---\n{apiVersion: v1, kind: ConfigMap, metadata: {name: %s, annotations: {helm.sh/hook: %s}}, data: {value: ran}}\n"


def packed(template):
    out = io.BytesIO()
    files = {"Chart.yaml": "{apiVersion: v2, name: till, version: 1.2.3, appVersion: 7}", "values.yaml": "size: small",
             "templates/a.yaml": template, "templates/NOTES.txt": "It is {{ .Values.size }}."}
    with tarfile.open(fileobj=out, mode="w:gz") as archive:
        for name, text in files.items():
            member = tarfile.TarInfo("till/" + name)
            member.size = len(text)
            archive.addfile(member, io.BytesIO(text.encode()))
    return base64.b64encode(out.getvalue()).decode()


def helm_chart(name, template, **spec):
    return {"apiVersion": "helm.cattle.io/v1", "kind": "HelmChart", "metadata": {"name": name, "namespace": "kube-system"},
            "spec": {"targetNamespace": "default", "chartContent": packed(template), **spec}}


def install(name, template, **spec):
    s.must("POST", CHARTS, helm_chart(name, template, **spec))
    s.becomes(name + " is installed", "Synced", name="helm-" + name)


def secrets(name):
    return s.must("GET", CORE + "secrets?labelSelector=owner%3Dhelm,name%3D" + name)["items"]


def records(name):
    return [json.loads(gzip.decompress(base64.b64decode(base64.b64decode(one["data"]["release"])))) for one in secrets(name)]


def history(name):
    return [(one["version"], one["info"]["status"]) for one in records(name)]


def write_as_helm(name, version, status, labels=None):
    record = gzip.compress(json.dumps({"name": name, "version": version, "info": {"status": status}}).encode())
    s.must("POST", CORE + "secrets", {"type": "helm.sh/release.v1", "stringData": {"release": base64.b64encode(record).decode()}, "metadata": {
        "name": f"sh.helm.release.v1.{name}.v{version}", "labels": {**(labels or {}), "owner": "helm", "name": name, "version": str(version), "status": status}}})


s = Follower()
poll(lambda: s.get(CHARTS))
install("till", MAP % ("till", "{{ .Values.size }}") + HOOK % ("prepare", "pre-install"), valuesContent="size: large")
s.until("its first revision is recorded", lambda: history("till") == [(1, "deployed")])
record = records("till")[0]
check(record["chart"] == {"metadata": {"apiVersion": "v2", "name": "till", "version": "1.2.3", "appVersion": "7"}, "values": {"size": "small"}}
      and record["config"] == {"size": "large"} and record["info"]["notes"] == "It is large.", "with the chart, the values and the notes")
check(record["manifest"].startswith("---\n# Source: till/templates/a.yaml\n") and "value: large" in record["manifest"]
      and "prepare" not in record["manifest"] and record["hooks"][0]["events"] == ["pre-install"], "and its objects apart from its hooks")
before = secrets("till")
s.stop()
s.start()
s.gitops("sync", "helm-till")
check(secrets("till") == before, "a restart and a sync write no record")
s.patch(CHARTS + "till", {"spec": {"valuesContent": "size: huge"}})
s.until("an upgrade supersedes it", lambda: history("till") == [(1, "superseded"), (2, "deployed")])
s.patch(APPS + "helm-till", {"spec": {"drift": "Repair"}})
write_as_helm("till", 3, "deployed", secrets("till")[1]["metadata"]["labels"])  # Helm copies the labels
s.until("a revision by Helm is followed by the Application's", lambda: history("till")[2:] == [(3, "superseded"), (4, "deployed")])
s.must("DELETE", CHARTS + "till")
s.until("uninstalling removes the records", lambda: not secrets("till") and not s.get(APPS + "helm-till"))

install("data", MAP % ("data", "1") + "---\n{apiVersion: v1, kind: PersistentVolume, metadata: {name: data}, "
        "spec: {capacity: {storage: 1Mi}, accessModes: [ReadWriteOnce], hostPath: {path: /data}}}")
recorded = s.until("a release with a volume is recorded", lambda: records("data"))[0]["manifest"].split("---\n")[1:]
check([("kind: PersistentVolume" in one) for one in recorded if "helm.sh/resource-policy: keep" in one] == [True],
      "so that `helm uninstall` keeps the volume, and nothing else")

write_as_helm("old", 6, "deployed")
install("old", MAP % ("old", "{{ .Release.Revision }} {{ .Release.IsUpgrade }}") + HOOK % ("first", "pre-install") + HOOK % ("later", "pre-upgrade"))
check((s.value("old"), s.value("first"), s.value("later")) == ("7 true", None, "ran"), "a release that Helm installed is upgraded")
s.until("and its history continues", lambda: history("old") == [(6, "superseded"), (7, "deployed")])

s.must("POST", "/api/v1/namespaces/kube-system/secrets", {"metadata": {"name": "values"}, "stringData": {"v": "size: hunter2"}})
install("hidden", "{apiVersion: v1, kind: Secret, metadata: {name: away, namespace: kube-public}, stringData: {a: {{ .Values.size }} }}",
        valuesSecrets=[{"name": "values", "keys": ["v"]}], set={"plain": "yes"})
record = s.until("a release with secret values is recorded", lambda: records("hidden"))[0]
check(record["config"] == {"plain": "yes"} and "name: away" in record["manifest"]
      and all(form not in json.dumps(record) for form in ("hunter2", "aHVudGVyMg")), "without them, in another namespace than theirs")

print("what server-side apply would refuse")
DEPLOYMENT = """{apiVersion: apps/v1, kind: Deployment, metadata: {name: web}, spec: {replicas: 0, selector: {matchLabels: {a: b}},
  template: {metadata: {labels: {a: b}}, spec: {containers: [{name: c, image: {{ .Values.size }}, securityContext: {fsGroup: 1}, %s}]}}}}"""
REPEATS = "env: [{name: A, value: a}, {name: A, value: $(A)b}], ports: [{name: http, containerPort: 80}, {name: metrics, containerPort: 80}]"


def container():
    return s.get(DEPLOYMENTS + "web")["spec"]["template"]["spec"]["containers"][0]


install("web", DEPLOYMENT % (REPEATS + ", workingDir: /old"))
check([e["value"] for e in container()["env"]] == ["a", "$(A)b"] and [p["name"] for p in container()["ports"]] == ["http", "metrics"], "repeated entries stay")
s.until("an unknown field is reported", lambda: "securityContext.fsGroup" in s.kubectl("get", "events", "-n", "kube-system"))
s.patch(CHARTS + "web", {"spec": {"chartContent": packed(DEPLOYMENT % REPEATS), "valuesContent": "size: large"}})
s.until("an upgrade changes such an object", lambda: container()["image"] == "large")
s.becomes("and ends", "Synced", name="helm-web")
check("workingDir" not in container() and len(container()["ports"]) == 2 and s.get(DEPLOYMENTS + "web")["metadata"]["generation"] == 2,
      "in one write, which removes what the chart has dropped")
s.patch(CHARTS + "web", {"spec": {"chartContent": packed(DEPLOYMENT % "env: [{name: A, value: c}]")}})
s.until("repeated entries go when the chart drops them", lambda: container()["env"] == [{"name": "A", "value": "c"}] and "ports" not in container())

install("twice", MAP % ("twice", "1") + "---\n" + MAP % ("twice, namespace: default", "2") + "---\n" + MAP % ("above", "3") + MAP % ("below", "4"))
check(s.value("twice") == "2", "of an object that a chart has twice, the later one is installed")
check((s.value("above"), s.value("below")) == ("3", "4"), "a missing --- loses no object")

CRD = {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": "pools.shop.example"}, "spec": {
    "group": "shop.example", "scope": "Namespaced", "names": {"kind": "Pool", "plural": "pools"},
    "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}]}}
together = [{"apiVersion": "shop.example/v1", "kind": "Pool", "metadata": {"name": "a", "namespace": "pools"}},
            {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "a", "namespace": "pools"}, "data": {"value": "a"}},
            helm_chart("pools", json.dumps(CRD, indent=1), targetNamespace="pools", createNamespace=True)]
os.makedirs(s.dir + "/data/server/manifests", exist_ok=True)
with open(s.dir + "/data/server/manifests/pools.yaml", "w") as file:
    file.write("".join("---\n%s\n" % json.dumps(one) for one in together))
s.until("objects wait for the CRD and the namespace of a HelmChart in their file",
        lambda: s.get("/apis/shop.example/v1/namespaces/pools/pools/a") and s.value("a", "pools"))
done()
