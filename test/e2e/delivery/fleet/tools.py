"""The same objects as an application of each tool, in a namespace of its own, for a repository whose cluster directory is `root`."""
import json
from collections.abc import Mapping, Sequence
from typing import Any

from e2e.delivery.gitops.applying import Object, documents, resource

_SOURCE = {"kind": "GitRepository", "name": "flux-system", "namespace": "flux-system"}
_PATHS = {"ConfigMap": "/api/v1", "Secret": "/api/v1", "ServiceAccount": "/api/v1", "Deployment": "/apis/apps/v1", "CronJob": "/apis/batch/v1",
          "Role": "/apis/rbac.authorization.k8s.io/v1", "RoleBinding": "/apis/rbac.authorization.k8s.io/v1"}


def layout(soak: str = "0s") -> dict[str, str]:
    return {"fleet.yaml": json.dumps({"clusters": [{"path": "root", "pruneLimit": "100%"}], "rollout": {"waves": [{"name": "all", "soak": soak}]}})}


def hook(events: str) -> dict[str, str]:
    return {"helm.sh/hook": events}


def placed(one: Object, namespace: str) -> Object:
    return one | {"metadata": one["metadata"] | {"namespace": namespace}}


def crd(kind: str) -> Object:
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    return resource("apiextensions.k8s.io/v1", "CustomResourceDefinition", f"{kind.lower()}s.example.com", spec={
        "group": "example.com", "scope": "Namespaced", "names": {"kind": kind, "plural": kind.lower() + "s"},
        "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}]})


def binding(name: str, role: str, notes: Mapping[str, str] | None = None) -> Object:
    return resource("rbac.authorization.k8s.io/v1", "RoleBinding", name, notes, roleRef={"apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": role})


def application(namespace: str, objects: Sequence[Object], url: str, template: str = "", name: str = "", **spec: Any) -> dict[str, str]:
    """The namespace ends in the tool: `-ks`, `-hr`, `-argo` or `-app`. All but a Kustomization get a chart, which ends with `template`."""
    tool, name = namespace.rpartition("-")[2], name or namespace
    definitions: dict[str, tuple[str, str, str, Object]] = {
        "ks": ("kustomize.toolkit.fluxcd.io/v1", "Kustomization", "flux-system", {"path": namespace, "prune": True, "sourceRef": _SOURCE, "targetNamespace": namespace}),
        "hr": ("helm.toolkit.fluxcd.io/v2", "HelmRelease", namespace, {"chart": {"spec": {"chart": namespace, "reconcileStrategy": "Revision", "sourceRef": _SOURCE}}}),
        "argo": ("argoproj.io/v1alpha1", "Application", "argocd", {"source": {"repoURL": url, "path": namespace}, "syncPolicy": {"automated": {"prune": True}},
                                                                   "destination": {"name": "in-cluster", "namespace": namespace}}),
        "app": ("skerry.io/v1", "Application", "kube-system", {"source": "gitops", "path": namespace, "targetNamespace": namespace})}
    version, kind, home, own = definitions[tool]
    definition = placed(resource(version, kind, name, spec={**own, **spec}), home)
    root = {f"root/{namespace}.yaml": documents(resource("v1", "Namespace", namespace), definition)}
    if tool == "ks":
        return root | {f"{namespace}/a.yaml": documents(*objects)}
    return root | {f"{namespace}/Chart.yaml": "{apiVersion: v2, name: till, version: 1.0.0}", f"{namespace}/templates/a.yaml": documents(*objects) + template}


def path_of(kind: str, namespace: str, name: str) -> str:
    return f"{_PATHS.get(kind, '/apis/example.com/v1')}/namespaces/{namespace}/{kind.lower()}s/{name}"


def read(server: Any, kind: str, namespace: str, name: str) -> Object:
    code, found = server.admin("GET", path_of(kind, namespace, name))
    return dict(found) if code == 200 else {}
