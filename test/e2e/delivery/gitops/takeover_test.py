#!/usr/bin/env python3
"""Objects that kubectl or Helm made become an Application's whole, so that a field removed from git is removed."""
import json
import pathlib

from follower import APPS, CORE, DEPLOYMENTS, Follower, config, git, manifest
from lib import check, done

WAYS = {
    "client-side": ["apply"],
    "server-side": ["apply", "--server-side"],
    "created": ["create"],
    "helm-3": ["create", "--field-manager=helm"],
    "helm-4": ["apply", "--server-side", "--field-manager=helm"],
}
EXEC, TCP = {"exec": {"command": ["true"]}}, {"tcpSocket": {"port": 80}}


def deployment(name, variables, probe=None):
    container = {"name": "c", "image": "none", "ports": [{"containerPort": 80}], "env": [{"name": v, "value": "1"} for v in variables]}
    return manifest("apps/v1", "Deployment", name, spec={"replicas": 0, "selector": {"matchLabels": {"app": name}}, "template": {
        "metadata": {"labels": {"app": name}}, "spec": {"containers": [container | ({"livenessProbe": probe} if probe else {})]}}})


def all_deployments(*arguments):
    return "".join(deployment(name, *arguments) for name in WAYS)


def container(name):
    return s.get(DEPLOYMENTS + name)["spec"]["template"]["spec"]["containers"][0]


def variables(name):
    return [variable["name"] for variable in container(name).get("env", [])]


def kubectl(arguments, text):
    path = pathlib.Path(s.dir, "object.yaml")
    path.write_text(text)
    said = s.kubectl(*arguments, "-f", str(path))
    check("rror" not in said, "kubectl: " + said.strip())


def service(**spec):
    return manifest("v1", "Service", "shop", spec={"ports": [{"port": 80}], **spec})


def secret(**rest):
    return manifest("v1", "Secret", "typed", stringData={"a": "1"}, **rest)


s = Follower()
for name, arguments in WAYS.items():
    kubectl(arguments, deployment(name, ["SHOP", "DEBUG", "OLD"], EXEC))
kubectl(["apply"], service(sessionAffinity="ClientIP") + secret(type="example.com/own") + config("settings"))
s.kubectl("set", "env", "deployment/created", "EDITED=1")
s.kubectl("rollout", "restart", "deployment/created")
s.kubectl("annotate", "configmap/settings", "skerry.io/prune=false", "ignored=1", "by-hand=1")
s.kubectl("annotate", "configmap/settings", "--field-manager=an-operator", "of-an-operator=1")
s.kubectl("create", "namespace", "guarded")
s.kubectl("label", "namespace/guarded", "pod-security.kubernetes.io/enforce=restricted")
s.kubectl("create", "secret", "generic", "filled-in", "--from-literal=password=word")
s.kubectl("create", "configmap", "patched", "--from-literal=theirs=1")
DISK = {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": "/none"}}
kubectl(["apply"], manifest("v1", "PersistentVolume", "disk", spec=DISK | {"claimRef": {"namespace": "default", "name": "data"}}))
PARTIAL = (manifest("v1", "PersistentVolume", "disk", spec=DISK) + manifest("v1", "Namespace", "guarded") + manifest("v1", "Secret", "filled-in")
           + config("patched", notes={"kustomize.toolkit.fluxcd.io/ssa": "Merge"}))
address = s.get(CORE + "services/shop")["spec"]["clusterIP"]
before = s.get(DEPLOYMENTS + "client-side")["metadata"]

git.commit({"all.yaml": all_deployments(["SHOP", "DEBUG"], TCP), "more.yaml": service() + secret() + config("settings") + PARTIAL})
s.make("Source", "gitops", git={"url": git.url()}, interval="1h")
s.make("Application", "gitops", source="gitops", targetNamespace="default", suspend=True, drift="Report",
       ignore=[{"kind": "ConfigMap", "paths": ["/metadata/annotations/ignored"]}])
s.until("the differences show what a takeover removes", lambda: "OLD" in json.dumps(s.get(APPS + "gitops").get("status", {}).get("differences")))
check(s.get(DEPLOYMENTS + "client-side")["metadata"] == before, "and nothing is written for that")
s.gitops("resume")
s.becomes("the objects are taken over", "Synced")
for name in WAYS:
    check(variables(name) == ["SHOP", "DEBUG"] and "exec" not in container(name)["livenessProbe"], name + ": what git does not have is gone")
after = s.get(DEPLOYMENTS + "client-side")["metadata"]
check(after["uid"] == before["uid"] and "kubectl.kubernetes.io/last-applied-configuration" not in after["annotations"], "and so is kubectl's annotation")
check("restartedAt" in json.dumps(s.get(DEPLOYMENTS + "created")["spec"]), "the annotation of a restart stays")
spec = s.get(CORE + "services/shop")["spec"]
check((spec["clusterIP"], spec["sessionAffinity"]) == (address, "None"), "a Service keeps its address")
check(set(s.get(CORE + "configmaps/settings")["metadata"]["annotations"]) == {"skerry.io/application", "skerry.io/prune", "ignored", "of-an-operator"},
      "guards, ignored fields and those of controllers stay")
check(s.get(CORE + "secrets/typed")["type"] == "example.com/own", "an immutable field stays")
s.until("which an event reports", lambda: "Secret default/typed keeps the fields" in s.kubectl("get", "events", "-A"))
check("pod-security.kubernetes.io/enforce" in s.get("/api/v1/namespaces/guarded")["metadata"]["labels"], "a namespace keeps its labels")
check(s.get("/api/v1/persistentvolumes/disk")["spec"].get("claimRef", {}).get("name") == "data", "a volume keeps its claim")
check("password" in s.get(CORE + "secrets/filled-in").get("data", {}), "a Secret without data in git keeps its data")
check(s.get(CORE + "configmaps/patched")["data"] == {"theirs": "1", "value": "1"}, "a manifest for Flux's merge only adds")

print("kubectl after the takeover")
kubectl(["apply", "--server-side"], deployment("server-side", ["SHOP", "DEBUG"], TCP))
s.kubectl("set", "env", "deployment/created", "DEBUG=2", "MINE=1")
s.becomes("fields are removed from git", "Synced", s.push({"all.yaml": all_deployments(["SHOP"])}))
for name in WAYS:
    check("DEBUG" not in variables(name) and "livenessProbe" not in container(name), name + ": they are gone")
check(variables("created") == ["SHOP", "MINE"], "what git never had stays")

print("a deleted separator")
FIRST, SECOND = (f"apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: {name}}}\ndata: {{value: x}}\n" for name in ("first", "second"))
s.becomes("two objects are applied", "Synced", s.push({"two.yaml": FIRST + "---\n" + SECOND}))
s.becomes("in one document they are refused", "RenderFailed", s.push({"two.yaml": FIRST + SECOND}), says="two.yaml: line 5: a second object")
check(s.value("first"), "and the first is not pruned")
done()
