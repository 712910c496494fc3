#!/usr/bin/env python3
"""Removing or disabling Flux or Argo CD deletes nothing that they deployed, and Flux's own manifests install Flux."""
from follower import APPS, Follower, config, git, manifest
from lib import check, done

CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/"
VERSIONS = {"GitRepository": "source.toolkit.fluxcd.io/v1", "Kustomization": "kustomize.toolkit.fluxcd.io/v1",
            "HelmRelease": "helm.toolkit.fluxcd.io/v2", "Application": "argoproj.io/v1alpha1"}
SOURCE = {"kind": "GitRepository", "name": "work"}


def path_of(kind, ns, name=""):
    plural = "gitrepositories" if kind == "GitRepository" else kind.lower() + "s"
    return f"/apis/{VERSIONS[kind]}/namespaces/{ns}/{plural}/{name}".rstrip("/")


def create(kind, ns, name, finalizers=(), **spec):
    body = {"apiVersion": VERSIONS[kind], "kind": kind, "metadata": {"name": name, "finalizers": list(finalizers)}, "spec": spec}
    s.until(f"the {kind} {name} is created", lambda: s.admin("POST", path_of(kind, ns), body)[0] == 201)


def deploy_by_flux(ns, name):
    s.namespace(ns)
    create("GitRepository", ns, "work", url=git.url(), ref={"branch": "main"})
    create("Kustomization", ns, name, sourceRef=SOURCE, path=name, prune=True, targetNamespace="default")
    s.becomes("and applied", "Synced", name=f"ks.{ns}.{name}")


COMPONENT = {"app.kubernetes.io/part-of": "flux", "app.kubernetes.io/component": "source-controller"}
CONTROLLER = "{apiVersion: v1, kind: Service, metadata: {name: source-controller, labels: %s}, spec: {ports: [{port: 80}]}}" % COMPONENT
git.commit({**{name + "/a.yaml": config(name) for name in ("first", "second", "third")}, "install/flux.yaml": CONTROLLER,
            "chart/Chart.yaml": "{apiVersion: v2, name: fixed, version: 1.0.0}",
            "chart/templates/a.yaml": manifest("v1", "ConfigMap", "fixed", immutable=True, data={"value": "{{ .Values.value }}"})})
s = Follower("--gitops-kinds", "flux,argo-cd")

deploy_by_flux("flux-system", "first")
s.must("DELETE", "/api/v1/namespaces/flux-system")
s.until("Flux's namespace is deleted", lambda: not s.get(path_of("Kustomization", "flux-system", "first")))
check(s.value("first"), "what its Kustomization applied stays")

s.namespace("argocd")
create("Application", "argocd", "second", ["resources-finalizer.argocd.argoproj.io"], syncPolicy={"automated": {}},
       source={"repoURL": git.url(), "path": "second"}, destination={"name": "in-cluster", "namespace": "default"})
s.becomes("and applied", "Synced", name="argo-second")
s.must("DELETE", CRDS + "applications.argoproj.io")
s.until("Argo CD's CRD is deleted", lambda: not s.get(APPS + "argo-second"))
check(s.value("second"), "what its Application applied stays")

deploy_by_flux("shop", "third")
create("HelmRelease", "shop", "fixed", chart={"spec": {"chart": "./chart", "sourceRef": SOURCE}}, upgrade={"force": True}, values={"value": "a"})
s.becomes("and installed", "Synced", name="hr.shop.fixed")
s.patch(path_of("HelmRelease", "shop", "fixed"), {"spec": {"values": {"value": "b"}}})
s.becomes("upgrade.force does not delete an object to change it", "DryRunFailed", name="hr.shop.fixed")

s.make("Source", "install", git={"url": git.url()})
s.make("Application", "install", source="install", path="install", targetNamespace="default")
s.becomes("Flux's manifests are applied", "Synced", name="install")
check(s.get("/api/v1/namespaces/default/services/source-controller"), "with its controllers, as there is nothing to translate")

s.stop()
s.argv += ["--disable", "flux"]
s.start()
s.until("--disable flux removes what was generated", lambda: [one["metadata"]["name"] for one in s.get(APPS).get("items", [])] == ["install"])
s.until("and the finalizers", lambda: not s.get(path_of("Kustomization", "shop", "third"))["metadata"].get("finalizers"))
check(s.value("third") and s.value("fixed", "shop") == "a", "the applied objects stay")
done()
