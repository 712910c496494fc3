"""For tests of how releases are applied: manifests, charts, and a server whose Jobs finish without a node."""
import base64
import hashlib
import http.client
import io
import json
import tarfile
import threading
from collections.abc import Callable, Mapping, Sequence
from typing import Any

from lib import MERGE, Server

Object = dict[str, Any]
CHARTS = "/apis/helm.cattle.io/v1/namespaces/kube-system/helmcharts/"
APPS = "/apis/skerry.io/v1/namespaces/kube-system/applications/"
TOOL_VERSIONS = {"GitRepository": "source.toolkit.fluxcd.io/v1", "Kustomization": "kustomize.toolkit.fluxcd.io/v1",
                 "HelmRelease": "helm.toolkit.fluxcd.io/v2", "Application": "argoproj.io/v1alpha1"}


def resource(version: str, kind: str, name: str, notes: Mapping[str, str] | None = None, **rest: Any) -> Object:
    return {"apiVersion": version, "kind": kind, "metadata": {"name": name, **({"annotations": notes} if notes else {})}, **rest}


def config_map(name: str, value: str = "1", notes: Mapping[str, str] | None = None, **rest: Any) -> Object:
    return resource("v1", "ConfigMap", name, notes, data={"value": value}, **rest)


def job(name: str, result: str = "Succeeded", notes: Mapping[str, str] | None = None, **spec: Any) -> Object:
    """`result` is the phase that finish_pods() gives its pod. With "Pending", the Job never ends."""
    pod = {"metadata": {"labels": {"result": result}}, "spec": {"restartPolicy": "Never", "containers": [{"name": "c", "image": "none"}]}}
    return resource("batch/v1", "Job", name, notes, spec={"backoffLimit": 0, "template": pod, **spec})


def deployment(name: str, image: str = "none", notes: Mapping[str, str] | None = None, **spec: Any) -> Object:
    """Without a node, it is healthy only with zero replicas."""
    pod = {"metadata": {"labels": {"app": name}}, "spec": {"tolerations": [{"operator": "Exists"}], "containers": [{"name": "c", "image": image}]}}
    return resource("apps/v1", "Deployment", name, notes, spec={"selector": {"matchLabels": {"app": name}}, "template": pod, **spec})


def documents(*objects: Object) -> str:
    return "".join(f"---\n# A comment makes Helm read it as YAML.\n{json.dumps(one)}\n" for one in objects)


def create(server: Server, kind: str, name: str, ns: str = "default", **spec: Any) -> None:
    """An object of Flux or Argo CD, as soon as its kind is served."""
    version = TOOL_VERSIONS[kind]
    path = f"/apis/{version}/namespaces/{ns}/{kind.lower().replace('ory', 'orie')}s"
    server.until(f"the {kind} {name} is created", lambda: server.admin("POST", path, resource(version, kind, name, spec=spec))[0] == 201)


def chart_archive(objects: Sequence[Object], more_text: str = "") -> bytes:
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w:gz") as archive:
        for name, text in {"Chart.yaml": "{apiVersion: v2, name: till, version: 1.0.0}", "templates/all.yaml": documents(*objects) + more_text}.items():
            member = tarfile.TarInfo("till/" + name)
            member.size = len(text)
            archive.addfile(member, io.BytesIO(text.encode()))
    return out.getvalue()


def helm_chart(name: str, archive: bytes, **spec: Any) -> Object:
    chart = resource("helm.cattle.io/v1", "HelmChart", name, spec={"targetNamespace": "default", "chartContent": base64.b64encode(archive).decode(), **spec})
    chart["metadata"]["namespace"] = "kube-system"
    return chart


def apply_chart(server: Server, name: str, archive: bytes, **spec: Any) -> str:
    """Returns the revision that its Application will report."""
    server.must("PATCH", CHARTS + name + "?fieldManager=test", helm_chart(name, archive, **spec), headers={"Content-Type": "application/apply-patch+yaml"})
    return "sha256:" + hashlib.sha256(archive).hexdigest()


def watch(server: Server, path: str, handle: Callable[[str, Object], None]) -> None:
    """Calls `handle` on another thread with each event, until the server stops."""
    connection = http.client.HTTPConnection(server.host)
    admin = server.dir + "/data/server/tls/client-admin"
    connection.sock = server.connect((admin + ".crt", admin + ".key"), timeout=86400)
    connection.request("GET", path + "?watch=true&timeoutSeconds=86400")
    response = connection.getresponse()

    def read() -> None:
        try:
            for line in response:
                event = json.loads(line)
                handle(event["type"], event["object"])
        except (OSError, http.client.HTTPException):
            connection.close()
    threading.Thread(target=read, daemon=True).start()


def finish_pods(server: Server) -> list[str]:
    """Ends the pods of job(), as a kubelet would. The returned list gets the Job's name for each pod."""
    runs: list[str] = []

    def finish(change: str, pod: Object) -> None:
        metadata = pod["metadata"]
        if change == "ADDED" and "result" in metadata.get("labels", {}) and pod["status"]["phase"] == "Pending":
            runs.append(metadata["labels"]["job-name"])
            if metadata["labels"]["result"] == "Pending":
                return  # A patch could undo the phase that the test sets.
            path = "/api/v1/namespaces/{namespace}/pods/{name}/status".format(**metadata)
            server.admin("PATCH", path, {"status": {"phase": metadata["labels"]["result"]}}, headers=MERGE)
    watch(server, "/api/v1/pods", finish)
    return runs
