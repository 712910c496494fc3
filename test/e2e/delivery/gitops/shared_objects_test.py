#!/usr/bin/env python3
"""One object with differing definitions in Flux's and Argo CD's Applications."""
from follower import CORE, Follower, config, git, manifest
from lib import check, done

ROOT = {"kind": "GitRepository", "name": "flux-system"}
RELEASE = manifest("helm.toolkit.fluxcd.io/v2", "HelmRelease", "chart", ns="flux-system",
                   spec={"targetNamespace": "default", "chart": {"spec": {"chart": "chart", "sourceRef": ROOT}}})


def kustomization(name):
    return manifest("kustomize.toolkit.fluxcd.io/v1", "Kustomization", name, ns="flux-system",
                    spec={"sourceRef": ROOT, "prune": True, "path": name, "targetNamespace": "default"})


def application(*options):
    return manifest("argoproj.io/v1alpha1", "Application", "peer", ns="argocd", spec={
        "project": "default", "source": {"repoURL": git.url(), "path": "argo"}, "destination": {"name": "in-cluster", "namespace": "default"},
        "syncPolicy": {"automated": {"prune": True, "selfHeal": True}, "syncOptions": options}})


files = {"site/owner.yaml": kustomization("owner"), "chart/Chart.yaml": "{apiVersion: v2, name: chart, version: 1.0.0}"}
for directory in ("owner", "peer", "argo", "chart/templates"):
    name = directory.partition("/")[0]
    files |= {directory + "/shared.yaml": config("shared", name), directory + "/own.yaml": config(name)}
git.commit(files)
s = Follower("--gitops", git.url(), "--gitops-path", "site")
s.becomes("the first Application owns the object", "Synced", name="ks.flux-system.owner")
before = s.get(CORE + "configmaps/shared")

s.push({"site/flux.yaml": kustomization("peer") + RELEASE, "site/argo.yaml": application("FailOnSharedResource=true")})
s.becomes("FailOnSharedResource refuses to share it", "DryRunFailed", name="argo-peer", says="belongs to")
s.push({"site/argo.yaml": application()})
for name, health in (("ks.flux-system.peer", "Degraded"), ("argo-peer", "Degraded"), ("hr.flux-system.chart", "Healthy")):
    status = s.becomes(name + " names the owner", "SharedObject", name=name, says="default/shared: the Application kube-system/ks.flux-system.owner")
    check(status["conditions"][0]["status"] == "True" and status["health"] == health, f"is ready and {health}")
    check([field["path"] for one in status["differences"] for field in one["fields"]] == ["/data/value"], "and lists the field")
check(s.value("peer") and s.value("argo") and s.value("chart"), "their other objects are applied")

commit = s.push({"peer/shared.yaml": None, "argo/shared.yaml": None})
for name in ("ks.flux-system.peer", "argo-peer"):
    check(s.becomes(name + " drops its definition", "Synced", commit, name)["health"] == "Healthy", "and is healthy")
check(s.get(CORE + "configmaps/shared") == before, "the object was never written or pruned")
s.becomes("the owner drops its definition", "Synced", s.push({"owner/shared.yaml": None}), "hr.flux-system.chart")
check(s.value("shared") == "chart" and s.get(CORE + "configmaps/shared")["metadata"]["uid"] == before["metadata"]["uid"],
      "and the remaining one is applied to the same object")
done()
