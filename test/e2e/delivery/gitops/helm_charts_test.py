#!/usr/bin/env python3
"""k3s' HelmChart and HelmChartConfig: origins, the order of values, failures, rights, removal."""
import base64, hashlib, io, pathlib, tarfile
from follower import *

HELM = "/apis/helm.cattle.io/v1/namespaces/%s/"
CHARTS = HELM % "kube-system" + "helmcharts/"
TEMPLATE = """apiVersion: v1
kind: ConfigMap
metadata: {name: {{ .Release.Name }}}
data:
  value: {{ .Chart.Version }}{{ range .Values }} {{ required "nothing is empty" . }}{{ end }}
  password: {{ randAlpha 20 }}
"""


def packed(version, template=TEMPLATE):
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w:gz") as archive:
        for name, text in {"Chart.yaml": "{apiVersion: v2, name: till, version: %s}" % version, "templates/a.yaml": template}.items():
            member = tarfile.TarInfo("till/" + name)
            member.size = len(text)
            archive.addfile(member, io.BytesIO(text.encode()))
    return out.getvalue()


def put(path, content):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    pathlib.Path(path).write_bytes(content)


def create(name, ns="kube-system", kind="HelmChart", **spec):
    s.must("POST", HELM % ns + kind.lower() + "s", {"apiVersion": "helm.cattle.io/v1", "kind": kind, "metadata": {"name": name}, "spec": spec})


def says(what, name, condition, text="", ns="kube-system"):
    s.until(what, lambda: any(c["type"] == condition and c["status"] == "True" and text in c.get("message", "")
                              for c in s.get(HELM % ns + "helmcharts/" + name).get("status", {}).get("conditions", [])))


entries = []
for version in "1.0.0", "2.0.0":
    content = packed(version)
    put("%s/till-%s.tgz" % (git.root, version), content)
    entries.append({"name": "till", "version": version, "urls": ["till-%s.tgz" % version], "digest": hashlib.sha256(content).hexdigest()})
put(git.root + "/index.yaml", ("apiVersion: v1\nentries:\n  till:\n" + "".join(
    "  - " + "    ".join("%s: %s\n" % (k, json.dumps(v)) for k, v in e.items()) for e in entries)).encode())
git.authorization = "Basic " + base64.b64encode(b"me:word").decode()
inline = base64.b64encode(packed("3.0.0")).decode()
s = Follower()
poll(lambda: s.get(CHARTS) and s.get(HELM % "default" + "helmchartconfigs"))

for ns in "kube-system", "default":
    s.must("POST", "/api/v1/namespaces/%s/secrets" % ns, {"metadata": {"name": "own"}, "stringData": {
        "username": "me", "password": "word", "v": "{b: secret, c: secret, d: secret}"}})
create("till", repo=git.base, chart="till", version="1.0.0", targetNamespace="shop", createNamespace=True, authSecret={"name": "own"},
       valuesContent="{a: content, b: content}", valuesSecrets=[{"name": "own", "keys": ["v"]}], set={"d": "set"})
says("a chart comes from a repository that asks for a password", "till", "Ready")
first = s.get("/api/v1/namespaces/shop/configmaps/till")["data"]
check(first["value"] == "1.0.0 content secret secret set", "with its values in k3s' order")
create("till", kind="HelmChartConfig", valuesContent="{c: config, d: config}")
s.patch(CHARTS + "till", {"spec": {"version": "2.0.0"}})
s.until("it is upgraded and configured", lambda: s.value("till", "shop") == "2.0.0 content secret config set")
check(s.get("/api/v1/namespaces/shop/configmaps/till")["data"]["password"] == first["password"], "a generated password stays")
s.patch(CHARTS + "till", {"spec": {"set": {"d": ""}}})
says("the chart's refusal is told", "till", "Failed", "nothing is empty")
s.patch(CHARTS + "till", {"spec": {"valuesContent": "a: ["}})
says("and so are broken values", "till", "Failed", "valuesContent")
check(s.value("till", "shop") == "2.0.0 content secret config set", "what runs stays")
s.must("DELETE", CHARTS + "till")
s.until("deleting it uninstalls", lambda: not s.value("till", "shop") and not s.get(APPS + "helm-till"))

print("without a network")
put(s.dir + "/data/server/static/charts/till.tgz", packed("4.0.0"))
put(s.dir + "/data/server/manifests/charts.yaml", "".join(
    manifest("helm.cattle.io/v1", "HelmChart", name, ns="kube-system", spec={"targetNamespace": "default", **spec}) for name, spec in
    [("inline", {"chartContent": inline}), ("static", {"chart": "https://%{KUBERNETES_API}%/static/charts/till.tgz"})]).encode())
s.until("charts come from the manifests folder", lambda: s.value("inline") == "3.0.0" and s.value("static") == "4.0.0")

print("the end of a template")
create("tab", targetNamespace="default", chartContent=base64.b64encode(packed("5.0.0", TEMPLATE + "\t{{ if false }}x{{ end }}\n")).decode())
s.until("a tab after the last line is dropped, as by Helm", lambda: s.value("tab") == "5.0.0")
create("dots", chartContent=base64.b64encode(packed("5.0.0", TEMPLATE + "...\n" + TEMPLATE)).decode())
says("an object after ... is not ignored", "dots", "Failed", "line 8")

print("rights")
create("grab", "default", chartContent=inline, targetNamespace="kube-system")
says("outside kube-system it has the rights of the account default", "grab", "Failed", "forbidden", "default")
create("leak", "default", repo=git.base, chart="till", authSecret={"name": "own"})
says("also to credentials", "leak", "Failed", "forbidden", "default")
s.make("Application", "mighty", "default", source="helm-ride", serviceAccountName="mighty")
create("ride", "default", chartContent=inline)
says("it does not feed another's Application", "ride", "Failed", "mighty", "default")
s.make("Source", "helm-taken", "default", supplied={})
create("taken", "default", chartContent=inline)
says("nor change another's Source", "taken", "Failed", "does not belong to this HelmChart", "default")
done()
