#!/usr/bin/env python3
"""Helm and kubectl install the CRDs of KEDA and VPA over the built-in ones, which then step aside and keep their objects."""
import json
import os
from pathlib import Path

from lib import Server, check, done, sh, skip, temp_dir

TOOLS = os.environ["TEST_TOOLS"] + "/bin/"
CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/"
KINDS = (("keda.sh", "v1alpha1", "ScaledObject"), ("autoscaling.k8s.io", "v1", "VerticalPodAutoscaler"))
if not os.path.exists(TOOLS + "helm"):
    skip("helm is missing")


def crd(group, version, kind):
    plural = kind.lower() + "s"
    return {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
            "metadata": {"name": f"{plural}.{group}", "labels": {"app.kubernetes.io/part-of": "keda-operator"} if group == "keda.sh" else {},
                         "annotations": {"api-approved.kubernetes.io": "unapproved, by-this-test"}},
            "spec": {"group": group, "scope": "Namespaced", "names": {"kind": kind, "plural": plural}, "versions": [{
                "name": version, "served": True, "storage": True, "subresources": {"status": {}},
                "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}]}}


def chart(subdirectory):
    path = Path(temp_dir())
    (path / "Chart.yaml").write_text("{apiVersion: v2, name: own, version: 1.0.0}")
    (path / subdirectory).mkdir()
    for kind in KINDS:
        (path / subdirectory / (kind[2] + ".yaml")).write_text(json.dumps(crd(*kind)))
    return str(path)


def takeovers():
    return s.tail(1000000).count("another installation has defined")


def create_scaled_object():
    return s.admin("POST", "/apis/keda.sh/v1alpha1/namespaces/default/scaledobjects", {
        "apiVersion": "keda.sh/v1alpha1", "kind": "ScaledObject", "metadata": {"name": "web"},
        "spec": {"scaleTargetRef": {"name": "web"}, "triggers": []}})[0] == 201


def are_built_in():
    return len(s.kubectl("get", "crd", "-l", "skerry.io/built-in", "-o", "name").split()) == built_in


s = Server()
built_in = len(s.kubectl("get", "crd", "-l", "skerry.io/built-in", "-o", "name").split())
copy = s.must("GET", CRDS + "scaledobjects.keda.sh")
check(s.admin("POST", CRDS, {**copy, "metadata": {key: copy["metadata"][key] for key in ("name", "labels")}})[0] == 409,
      "a restored copy of the built-in CRD replaces nothing")
templates = chart("templates")
for command in (["helm", "install", "a", templates], ["helm", "install", "b", chart("crds")],
                ["kubectl-1.36", "create", "-f", templates + "/templates"], ["kubectl-1.36", "apply", "-f", templates + "/templates"],
                ["kubectl-1.36", "apply", "--server-side", "-f", templates + "/templates"]):
    s.until("the built-in CRDs are served", lambda: are_built_in() and create_scaled_object())
    s.until("and the built-in controller runs", lambda: "ScaledObjectCheckFailed" in s.kubectl("get", "scaledobjects.keda.sh", "-o", "json"))
    before = takeovers()
    result = sh(TOOLS + command[0], "--kubeconfig", s.kubeconfig, *command[1:], check=False, env={"HOME": temp_dir()})
    check(result.returncode == 0, f"{' '.join(command[:-1])} succeeds: {result.stderr}")
    s.until("both controllers step aside", lambda before=before: takeovers() >= before + 2)
    check("web" in s.kubectl("get", "scaledobjects.keda.sh"), "the object is still there")
    s.kubectl("delete", "crd", "--wait=false", *(crd(*kind)["metadata"]["name"] for kind in KINDS))
    s.until("the built-in CRDs return after a deletion", lambda: "by-this-test" not in s.kubectl("get", "crd", "-o", "json"))

s.until("the built-in CRDs are served", lambda: are_built_in() and create_scaled_object())
helm = (TOOLS + "helm", "--kubeconfig", s.kubeconfig)
sh(*helm, "install", "keda", templates, env={"HOME": temp_dir()})
s.kubectl("patch", "scaledobjects.keda.sh/web", "--type=merge", "-p", '{"metadata": {"finalizers": ["finalizer.keda.sh"]}}')
sh(*helm, "uninstall", "keda", env={"HOME": temp_dir()})
s.until("KEDA's finalizers do not block the return after an uninstall", lambda: are_built_in() and create_scaled_object())
done()
