"""Objects that imitate what k3s installs and what its users run, as pairs of a collection's path and an object."""
from typing import Any

Entry = tuple[str, dict[str, Any]]
SECRET = "correct-horse-battery"
ADDON = {"objectset.rio.cattle.io/hash": "0"}
CONTAINERS = [{"name": "main", "image": "example.test/app:1"}]


def workload(resource: str, namespace: str, name: str, **pod: Any) -> Entry:
    template = {"metadata": {"labels": {"app": name}}, "spec": {"containers": CONTAINERS, **pod}}
    return (f"/apis/apps/v1/namespaces/{namespace}/{resource}",
            {"metadata": {"name": name, "labels": ADDON if namespace == "kube-system" else {}},
             "spec": {"selector": {"matchLabels": {"app": name}}, "template": template}})


def crd(group: str, version: str, kind: str) -> Entry:
    plural, schema = kind.lower() + "s", {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    return ("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {"metadata": {"name": f"{plural}.{group}"}, "spec": {
        "group": group, "scope": "Namespaced", "names": {"plural": plural, "kind": kind},
        "versions": [{"name": version, "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}]}})


def custom(api_version: str, kind: str, name: str) -> Entry:
    return (f"/apis/{api_version}/namespaces/kube-system/{kind.lower()}s",
            {"apiVersion": api_version, "kind": kind, "metadata": {"name": name}})


def ingress(name: str, annotations: dict[str, str]) -> Entry:
    path = {"path": "/", "pathType": "Prefix", "backend": {"service": {"name": "web", "port": {"number": 80}}}}
    return ("/apis/networking.k8s.io/v1/namespaces/default/ingresses", {
        "metadata": {"name": name, "annotations": annotations},
        "spec": {"ingressClassName": "traefik", "rules": [{"host": name + ".example.test", "http": {"paths": [path]}}]}})


HEALTHY: list[Entry] = [
    crd("k3s.cattle.io", "v1", "Addon"),
    crd("helm.cattle.io", "v1", "HelmChart"),
    crd("traefik.io", "v1alpha1", "IngressRoute"),
    custom("k3s.cattle.io/v1", "Addon", "coredns"),
    *(workload("deployments", "kube-system", name) for name in ("coredns", "local-path-provisioner", "metrics-server", "traefik")),
    ("/apis/helm.cattle.io/v1/namespaces/kube-system/helmcharts", {
        "apiVersion": "helm.cattle.io/v1", "kind": "HelmChart", "metadata": {"name": "traefik", "labels": ADDON},
        "spec": {"chart": "https://%{KUBERNETES_API}%/static/charts/traefik-37.1.1.tgz"}}),
    workload("daemonsets", "kube-system", "svclb-traefik-1a2b"),
    workload("deployments", "default", "coredns"),
    ("/apis/batch/v1/namespaces/kube-system/jobs", {
        "metadata": {"name": "helm-install-traefik"}, "spec": {"template": {"spec": {"containers": CONTAINERS, "restartPolicy": "Never"}}}}),
    ("/apis/networking.k8s.io/v1/ingressclasses", {"metadata": {"name": "traefik"}, "spec": {"controller": "traefik.io/ingress-controller"}}),
    ingress("plain", {}),
    ("/api/v1/nodes", {"metadata": {"name": "shop", "finalizers": ["wrangler.cattle.io/node"]}}),
    ("/api/v1/namespaces/default/secrets", {"metadata": {"name": "database"}, "stringData": {"password": SECRET}}),
    *(("/api/v1/namespaces/default/limitranges", {"metadata": {"name": f"page-{i}"}, "spec": {"limits": []}}) for i in range(20)),
]

TROUBLED: list[Entry] = [
    workload("deployments", "default", "flex", volumes=[{"name": "data", "flexVolume": {"driver": "example/disk"}}]),
    workload("deployments", "default", "windows", securityContext={"windowsOptions": {"runAsUserName": "app"}}),
    workload("deployments", "default", "wasm", runtimeClassName="spin"),
    workload("daemonsets", "default", "scanner", volumes=[{"name": "cri", "hostPath": {"path": "/run/\x1b[2J\nforged/containerd.sock"}}]),
    ingress("guarded", {"traefik.ingress.kubernetes.io/router.middlewares": "login@file"}),
    ("/api/v1/nodes", {"metadata": {"name": "till"}, "status": {"nodeInfo": {"operatingSystem": "windows"}}}),
    ("/api/v1/namespaces/kube-system/configmaps", {"metadata": {"name": "coredns-custom"}, "data": {"a.override": "dnssec\n"}}),
    ("/api/v1/persistentvolumes", {
        "metadata": {"name": "data", "annotations": {"pv.kubernetes.io/provisioned-by": "rancher.io/local-path"}},
        "spec": {"capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": "/var/lib/rancher/k3s/storage/data"}}}),
    ("/apis/apiregistration.k8s.io/v1/apiservices", {"metadata": {"name": "v1.dead.example.test"}, "spec": {
        "group": "dead.example.test", "version": "v1", "groupPriorityMinimum": 100, "versionPriority": 100,
        "insecureSkipTLSVerify": True, "service": {"namespace": "default", "name": "missing"}}}),
]
