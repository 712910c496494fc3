#!/usr/bin/env python3
"""--gitops names the directory from which Argo CD installs and manages itself."""
from follower import APPS, DEPLOYMENTS, Follower, config, deployment, git, manifest
from lib import check, done


def application(path):
    return manifest("argoproj.io/v1alpha1", "Application", path, ns="argocd", spec={
        "project": "default", "source": {"repoURL": git.url(), "path": path}, "syncPolicy": {"automated": {}, "syncOptions": ["Prune=true"]},
        "destination": {"name": "in-cluster", "namespace": "default"}})


CRD = manifest("apiextensions.k8s.io/v1", "CustomResourceDefinition", "applications.argoproj.io", spec={
    "group": "argoproj.io", "scope": "Namespaced", "names": {"kind": "Application", "plural": "applications"},
    "versions": [{"name": "v1alpha1", "served": True, "storage": True,
                  "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}]})
SERVER = deployment("argocd-server").replace('"metadata": {', '"metadata": {"labels": {"app.kubernetes.io/part-of": "argocd"}, ', 1)
git.commit({"argocd/all.yaml": manifest("v1", "Namespace", "argocd") + CRD + SERVER + application("argocd") + application("till"),
            "till/till.yaml": config("till")})
s = Follower("--gitops", git.url(), "--gitops-path", "argocd")
s.until("its Applications are translated", lambda: s.value("till"))
check(not s.get(DEPLOYMENTS + "argocd-server"), "and its controllers are skipped")
s.until("the Application for the same directory shares its objects",
        lambda: [s.get(APPS + "argo-argocd").get("status", {}).get(field) for field in ("phase", "health")] == ["Synced", "Healthy"])
done()
