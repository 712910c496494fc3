"""The objects, charts and images that are packaged with k3s. Their containers do no work."""
import hashlib
import io
import json
import tarfile
from pathlib import Path
from typing import Any

from k3s_keys import Pair, encode, hash_node_password
from k3s_machine import Machine

from lib import IMAGES

Object = dict[str, Any]

PAUSE_IMAGE = "example.test/rancher/mirrored-pause:3.6"
SLEEP_IMAGE = "example.test/rancher/sleep:1"
PROVISIONER = "rancher.io/local-path"
STORAGE = "/var/lib/rancher/k3s/storage"

_CHART_VERSION = "37.1.1+up37.1.0"
_RBAC = "rbac.authorization.k8s.io"


def _archive(files: dict[str, bytes], compressed: bool = False) -> bytes:
    output = io.BytesIO()
    with tarfile.open(fileobj=output, mode="w:gz" if compressed else "w") as archive:
        for name, content in files.items():
            entry = tarfile.TarInfo(name)
            entry.size = len(content)
            archive.addfile(entry, io.BytesIO(content))
    return output.getvalue()


def write_image(path: Path) -> None:
    """Writes an archive of PAUSE_IMAGE and SLEEP_IMAGE: busybox with a command that waits for SIGTERM."""
    with tarfile.open(IMAGES + "/busybox.tar") as archive:
        files = {entry.name: file.read() for entry in archive if (file := archive.extractfile(entry))}
    manifest = json.loads(files["manifest.json"])[0]
    config = json.loads(files.pop(manifest["Config"]))
    config["config"]["Cmd"] = ["sh", "-c", "trap 'exit 0' TERM INT; sleep 2147483647 & wait"]
    content = json.dumps(config).encode()
    manifest |= {"Config": hashlib.sha256(content).hexdigest() + ".json", "RepoTags": [PAUSE_IMAGE, SLEEP_IMAGE]}
    path.write_bytes(_archive(files | {manifest["Config"]: content, "manifest.json": json.dumps([manifest]).encode()}))


def make(api_version: str, kind: str, name: str, metadata: Object | None = None, **fields: Any) -> Object:
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name, **(metadata or {})}, **fields}


def _system(api_version: str, kind: str, name: str, metadata: Object | None = None, **fields: Any) -> Object:
    return make(api_version, kind, name, {"namespace": "kube-system", **(metadata or {})}, **fields)


def _workload(kind: str, name: str, labels: dict[str, str], **container: Any) -> Object:
    pod = {"priorityClassName": "system-cluster-critical", "containers": [{"name": "main", "image": SLEEP_IMAGE, **container}]}
    return _system("apps/v1", kind, name, {"labels": labels},
                   spec={"selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": pod}})


def _service(name: str, selector: dict[str, str], ports: dict[str, int], **spec: Any) -> Object:
    entries = [{"name": key, "port": port, "protocol": "UDP" if key == "dns" else "TCP"} for key, port in ports.items()]
    return _system("v1", "Service", name, {"labels": selector}, spec={"selector": selector, "ports": entries, **spec})


def crd(group: str, version: str, kind: str) -> Object:
    plural, schema = kind.lower() + "s", {"type": "object", "x-kubernetes-preserve-unknown-fields": True}
    return make("apiextensions.k8s.io/v1", "CustomResourceDefinition", f"{plural}.{group}", spec={
        "group": group, "scope": "Namespaced", "names": {"plural": plural, "kind": kind},
        "versions": [{"name": version, "served": True, "storage": True, "schema": {"openAPIV3Schema": schema}}]})


def chart_path(chart: str) -> str:
    return f"static/charts/{chart}-{_CHART_VERSION}.tgz"


def chart_archive(chart: str) -> bytes:
    files = {f"{chart}/templates/{index}.yaml": json.dumps(item).encode() for index, item in enumerate(CHARTS[chart])}
    return _archive({f"{chart}/Chart.yaml": f"apiVersion: v2\nname: {chart}\nversion: {_CHART_VERSION}\n".encode(), **files}, compressed=True)


_DNS, _METRICS = {"k8s-app": "kube-dns"}, {"k8s-app": "metrics-server"}
_TRAEFIK = {"app.kubernetes.io/name": "traefik", "app.kubernetes.io/instance": "traefik-kube-system"}

CRDS = [crd("k3s.cattle.io", "v1", "Addon"), crd("k3s.cattle.io", "v1", "ETCDSnapshotFile"),
        crd("helm.cattle.io", "v1", "HelmChart"), crd("helm.cattle.io", "v1", "HelmChartConfig")]

CHARTS = {
    "traefik-crd": [crd("traefik.io", "v1alpha1", "IngressRoute"), crd("traefik.io", "v1alpha1", "Middleware")],
    "traefik": [
        _workload("Deployment", "traefik", _TRAEFIK),
        _service("traefik", _TRAEFIK, {"web": 80, "websecure": 443}, type="LoadBalancer"),
        make("networking.k8s.io/v1", "IngressClass", "traefik", {"annotations": {"ingressclass.kubernetes.io/is-default-class": "true"}},
             spec={"controller": "traefik.io/ingress-controller"}),
    ],
}

# The files of server/manifests.
MANIFESTS = {
    "coredns.yaml": [
        _system("v1", "ServiceAccount", "coredns"),
        _system("v1", "ConfigMap", "coredns", data={"Corefile": ".:53 {\n    kubernetes cluster.local\n    forward . /etc/resolv.conf\n}\n"}),
        _workload("Deployment", "coredns", _DNS),
        _service("kube-dns", _DNS, {"dns": 53, "dns-tcp": 53, "metrics": 9153}, clusterIP="10.43.0.10"),
    ],
    "local-storage.yaml": [
        _workload("Deployment", "local-path-provisioner", {"app": "local-path-provisioner"}),
        make("storage.k8s.io/v1", "StorageClass", "local-path",
             {"annotations": {"defaultVolumeType": "local", "storageclass.kubernetes.io/is-default-class": "true"}},
             provisioner=PROVISIONER, volumeBindingMode="WaitForFirstConsumer", reclaimPolicy="Delete"),
        _system("v1", "ConfigMap", "local-path-config",
                data={"config.json": json.dumps({"nodePathMap": [{"node": "DEFAULT_PATH_FOR_NON_LISTED_NODES", "paths": [STORAGE]}]})}),
    ],
    "metrics-server/metrics-server-deployment.yaml": [_workload("Deployment", "metrics-server", _METRICS)],
    "metrics-server/metrics-server-service.yaml": [_service("metrics-server", _METRICS, {"https": 443})],
    "rolebindings.yaml": [
        make(_RBAC + "/v1", "ClusterRoleBinding", "kube-apiserver-kubelet-admin",
             roleRef={"apiGroup": _RBAC, "kind": "ClusterRole", "name": "system:kubelet-api-admin"},
             subjects=[{"apiGroup": _RBAC, "kind": "User", "name": "kube-apiserver"}]),
    ],
    "runtimes.yaml": [make("node.k8s.io/v1", "RuntimeClass", name, handler=name) for name in ("crun", "nvidia", "spin", "wasmtime")],
    "traefik.yaml": [
        _system("helm.cattle.io/v1", "HelmChart", chart, spec={"chart": "https://%{KUBERNETES_API}%/" + chart_path(chart)}) for chart in CHARTS],
}


def deployed_objects() -> list[Object]:
    """What k3s's controllers make of MANIFESTS, and the DaemonSet of ServiceLB."""
    result = []
    for file, objects in MANIFESTS.items():
        addon = Path(file).stem
        result.append(_system("k3s.cattle.io/v1", "Addon", addon, spec={"source": "/var/lib/rancher/k3s/server/manifests/" + file}))
        owner = {"objectset.rio.cattle.io/id": "", "objectset.rio.cattle.io/owner-gvk": "k3s.cattle.io/v1, Kind=Addon",
                 "objectset.rio.cattle.io/owner-name": addon, "objectset.rio.cattle.io/owner-namespace": "kube-system"}
        for item in json.loads(json.dumps(objects)):
            metadata = item["metadata"]
            metadata.setdefault("annotations", {}).update(owner)
            metadata.setdefault("labels", {})["objectset.rio.cattle.io/hash"] = hashlib.sha256(addon.encode()).hexdigest()[:40]
            if item["kind"] == "HelmChart":
                metadata["finalizers"] = ["wrangler.cattle.io/on-helm-chart-remove"]
                item["status"] = {"jobName": "helm-install-" + metadata["name"]}
                result.append(_helm_job(metadata["name"]))
            result.append(item)
    labels = {"app": "svclb-traefik-1a2b3c4d", "svccontroller.k3s.cattle.io/svcname": "traefik",
              "svccontroller.k3s.cattle.io/svcnamespace": "kube-system"}
    return [*result, _workload("DaemonSet", labels["app"], labels, ports=[{"containerPort": port, "hostPort": port} for port in (80, 443)])]


def _helm_job(chart: str) -> Object:
    metadata = {"labels": {"helmcharts.helm.cattle.io/chart": chart}}
    pod = {"restartPolicy": "OnFailure", "containers": [{"name": "helm", "image": SLEEP_IMAGE, "command": ["true"]}]}
    return _system("batch/v1", "Job", "helm-install-" + chart, metadata, spec={"template": {"metadata": metadata, "spec": pod}})


def node(machine: Machine) -> Object:
    """The Node as its own machine may create it."""
    flannel = {"backend-data": json.dumps({"VNI": 1, "VtepMAC": machine.flannel_mac}), "backend-type": "vxlan",
               "kube-subnet-manager": "true", "public-ip": machine.address}
    k3s = {"hostname": machine.name, "internal-ip": machine.address, "node-env": "{}",
           "node-args": json.dumps(["server" if machine.is_server else "agent", "--node-label", "example.test/site=shop"])}
    annotations = {"flannel.alpha.coreos.com/" + key: value for key, value in flannel.items()}
    annotations |= {"k3s.io/" + key: value for key, value in k3s.items()}
    labels = {"node.kubernetes.io/instance-type": "k3s", "example.test/site": "shop", "kubernetes.io/hostname": machine.name}
    return make("v1", "Node", machine.name, {"annotations": annotations, "labels": labels, "finalizers": ["wrangler.cattle.io/node"]},
                spec={"podCIDR": machine.pod_network + "/24", "providerID": "k3s://" + machine.name})


def server_node_patch(machine: Machine, etcd: bool) -> Object:
    """What k3s adds to the Node of a server."""
    metadata: Object = {"labels": {"node-role.kubernetes.io/control-plane": "true"}}
    if etcd:
        metadata["labels"]["node-role.kubernetes.io/etcd"] = "true"
        metadata["annotations"] = {"etcd.k3s.cattle.io/node-name": machine.name, "etcd.k3s.cattle.io/node-address": machine.address}
        metadata["finalizers"] = ["wrangler.cattle.io/node", "wrangler.cattle.io/managed-etcd-controller"]
    return {"metadata": metadata}


def node_password_secret(machine: Machine, password: str) -> Object:
    """Servers get the form of older versions of k3s, and agents the current one, so that a site has both."""
    secret_type, salt_size = ("Opaque", 8) if machine.is_server else ("k3s.cattle.io/node-password", 16)
    return _system("v1", "Secret", machine.name + ".node-password.k3s", type=secret_type, immutable=True,
                   data={"hash": encode(hash_node_password(password, salt_size))})


def serving_secret(pair: Pair, hosts: list[str]) -> Object:
    return _system("v1", "Secret", "k3s-serving", {"annotations": {"listener.cattle.io/cn-" + host: host for host in hosts}},
                   type="kubernetes.io/tls", data={"tls.crt": encode(pair.certificate), "tls.key": encode(pair.key)})


def claim(name: str, namespace: str, node_name: str, size: str) -> Object:
    annotations = {"volume.kubernetes.io/selected-node": node_name, "volume.kubernetes.io/storage-provisioner": PROVISIONER,
                   "volume.beta.kubernetes.io/storage-provisioner": PROVISIONER}
    return make("v1", "PersistentVolumeClaim", name, {"namespace": namespace, "annotations": annotations},
                spec={"accessModes": ["ReadWriteOnce"], "storageClassName": "local-path", "resources": {"requests": {"storage": size}}})


def volume(created_claim: Object, host_path: bool) -> tuple[Object, str]:
    """The PersistentVolume that local-path-provisioner creates for a claim, and its directory."""
    metadata = created_claim["metadata"]
    name, node_name = "pvc-" + metadata["uid"], metadata["annotations"]["volume.kubernetes.io/selected-node"]
    path = f"{STORAGE}/{name}_{metadata['namespace']}_{metadata['name']}"
    source = {"hostPath": {"path": path, "type": "DirectoryOrCreate"}} if host_path else {"local": {"path": path}}
    reference = {key: metadata[key] for key in ("name", "namespace", "uid", "resourceVersion")}
    term = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": [node_name]}]}
    annotations = {"pv.kubernetes.io/provisioned-by": PROVISIONER, "local.path.provisioner/selected-node": node_name}
    return make("v1", "PersistentVolume", name, {"annotations": annotations}, spec={
        **source, "accessModes": ["ReadWriteOnce"], "capacity": created_claim["spec"]["resources"]["requests"],
        "claimRef": {"apiVersion": "v1", "kind": "PersistentVolumeClaim", **reference}, "storageClassName": "local-path",
        "persistentVolumeReclaimPolicy": "Delete", "nodeAffinity": {"required": {"nodeSelectorTerms": [term]}}}), path
