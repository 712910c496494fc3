#!/usr/bin/env python3
"""Applications that fail until a sibling has installed its CRD do not stop a rollout."""
import json

from fleet import Hub, Site, config_map
from lib import check, done
from remote_charts import TEMPLATE, Charts, manifest

APPS = "/apis/skerry.io/v1/namespaces/kube-system/applications/"
OWN = {"kind": "GitRepository", "name": "flux-system"}


def kustomization(name, **spec):
    return manifest("Kustomization", "flux-system/" + name, path=name, prune=True, sourceRef=OWN, **spec)


def reason(name):
    code, found = oslo.admin("GET", APPS + name)
    return code == 200 and "status" in found and found["status"]["conditions"][0]["reason"]


hub = Hub({"kustomization.yaml": "resources: [root.yaml]", "root.yaml": config_map("menu", "one")})
oslo = Site(hub, "oslo", hub.token("oslo"))
hub.sees("oslo", "Healthy")
charts = Charts()
charts.publish("1.0.0", '{{ if not (.Capabilities.APIVersions.Has "example.com/v1") }}{{ fail "install the CRD first" }}{{ end }}' + TEMPLATE)
crd = {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {"name": "tills.example.com"}, "spec": {
    "group": "example.com", "scope": "Namespaced", "names": {"kind": "Till", "plural": "tills"},
    "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}]}}
# The CRD is delayed until the test creates the ConfigMap gate.
delayed = kustomization("crds", postBuild={"substituteFrom": [{"kind": "ConfigMap", "name": "gate"}]})
objects = [config_map("menu", "two"), kustomization("parent", timeout="1s"),
           kustomization("tills"), charts.helm_chart("k3s", "1.0.0"), manifest("HelmRepository", "default/charts", url=charts.url),
           manifest("HelmRelease", "default/flux", values={"note": "a"},
                    chart={"spec": {"chart": "till", "sourceRef": {"kind": "HelmRepository", "name": "charts"}}}),
           manifest("Application", "argocd/argo", project="default", syncPolicy={"automated": {}}, destination={"name": "in-cluster", "namespace": "default"},
                    source={"repoURL": charts.url, "chart": "till", "targetRevision": "1.0.0", "helm": {"values": "note: a"}})]
hub.push({"root.yaml": "\n---\n".join(objects), "parent/crds.yaml": delayed, "crds/crd.yaml": json.dumps(crd),
          "tills/till.yaml": json.dumps({"apiVersion": "example.com/v1", "kind": "Till", "metadata": {"namespace": "default", "name": "one"}})})
hub.until("the charts and the custom resource fail without the CRD",
          lambda: [reason(name) for name in ("helm-k3s", "hr.default.flux", "argo-argo", "ks.flux-system.tills")] == ["RenderFailed"] * 3 + ["DryRunFailed"])
hub.until("a parent waits longer than its timeout", lambda: "for more than 1s" in str(oslo.admin("GET", APPS + "ks.flux-system.parent")))
hub.until("the hub hears of it", lambda: "install the CRD first" in json.dumps(hub.status("oslo")))
oslo.must("POST", "/api/v1/namespaces/flux-system/configmaps", {"metadata": {"name": "gate"}})
hub.reaches("Complete")
check([oslo.text(name) for name in ("k3s", "flux", "argo")] == ["1.0.0 a"] * 3, "they are installed after the CRD")

oslo.patch("/api/v1/namespaces/default/configmaps/argo", {"data": {"text": "edited"}})
charts.publish("2.0.0", TEMPLATE + "---\n" + json.dumps({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "no-ports"}}))
hub.push({"root.yaml": "\n---\n".join([*objects[:-1], objects[-1].replace("1.0.0", "2.0.0")])})
hub.reaches("Stopped")
check("no-ports" in hub.status()["message"], "a failure that no sibling cures stops the rollout")
check(oslo.text("argo") == "edited", "and its retry has not reverted an edit that the Application only reports")
done()
