#!/usr/bin/env python3
"""Live edits of a root Kustomization that is in Git, and a FluxInstance with its operator."""
import json

from follower import APPS, Follower, config, git, manifest
from lib import check, done

KUSTOMIZATION = "/apis/kustomize.toolkit.fluxcd.io/v1/namespaces/flux-system/kustomizations/flux-system"
REPOSITORY = "/apis/source.toolkit.fluxcd.io/v1/namespaces/flux-system/gitrepositories/flux-system"
GROUP = "fluxcd.controlplane.io"


def root(**variables):
    return {"site/flux-system/gotk-sync.yaml":
            manifest("source.toolkit.fluxcd.io/v1", "GitRepository", "flux-system", ns="flux-system", spec={"url": git.url()})
            + manifest("kustomize.toolkit.fluxcd.io/v1", "Kustomization", "flux-system", ns="flux-system", spec={
                "sourceRef": {"kind": "GitRepository", "name": "flux-system"}, "path": "site", "prune": True, "postBuild": {"substitute": variables}})}


git.commit({"site/flux-system/kustomization.yaml": "resources: [gotk-sync.yaml]", "site/till.yaml": config("till", "at-${a}-${b}-${c}"), **root(a="git", b="old")})
s = Follower("--gitops", git.url(), "--gitops-path", "site")
s.becomes("the root is applied", "Synced")
s.patch(REPOSITORY, {"spec": {"ignore": "draft.yaml"}})
s.patch(KUSTOMIZATION, {"spec": {"postBuild": {"substitute": {"c": "live"}}}})
s.until("a variable that is added in the cluster applies", lambda: s.value("till") == "at-git-old-live")
s.until("the ignore rule is translated", lambda: "draft.yaml" in str(s.get(APPS + "gitops")["spec"]["flux"]["additions"]))
s.becomes("the next commit is applied", "Synced", s.push({"site/draft.yaml": config("draft"), **root(a="new")}))
check(s.value("till") == "at-new--live" and not s.value("draft"), "with the live settings, and without those of the previous commit")
s.patch(KUSTOMIZATION, {"metadata": {"annotations": {"kustomize.toolkit.fluxcd.io/reconcile": "disabled"}}, "spec": {"postBuild": {"substitute": {"a": "live"}}}})
s.until("a Kustomization that Git no longer updates overrides Git", lambda: s.value("till") == "at-live--live")

crd = manifest("apiextensions.k8s.io/v1", "CustomResourceDefinition", "fluxinstances." + GROUP, spec={
    "group": GROUP, "scope": "Namespaced", "names": {"kind": "FluxInstance", "plural": "fluxinstances"},
    "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}]})
INSTANCES = f"/apis/{GROUP}/v1/namespaces/default/fluxinstances/"
CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
status = s.becomes("the root is applied without the operator", "Synced", s.push({"site/instance.yaml": manifest(GROUP + "/v1", "FluxInstance", "flux")}))
check("the Flux Operator is not installed" in str(status["notes"]), "and names the FluxInstance")
s.push({"child/instance.yaml": manifest(GROUP + "/v1", "FluxInstance", "child", ns="default"),
        "site/child.yaml": manifest("kustomize.toolkit.fluxcd.io/v1", "Kustomization", "child", ns="flux-system", spec={
            "sourceRef": {"kind": "GitRepository", "name": "flux-system"}, "path": "child"})})
s.becomes("another Kustomization needs the CRD, as in Flux", "DryRunFailed", name="ks.flux-system.child")
s.must("POST", CRDS, json.loads(crd.removeprefix("---")))
s.until("both are applied when the CRD appears, without a commit", lambda: s.get(INSTANCES + "flux") and s.get(INSTANCES + "child"))
done()
