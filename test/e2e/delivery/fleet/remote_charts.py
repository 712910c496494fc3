"""A chart repository on the hub's loopback address, which no site can reach, and the objects that refer to it."""
import hashlib
import io
import json
import pathlib
import tarfile
from typing import Any

from e2e.delivery.gitops.git_server import GitServer
from lib import temp_dir

# A ConfigMap that is named after the release, and shows the chart's version and one value.
TEMPLATE = """{{ if eq (toString .Values.note) "fail" }}{{ fail "the note is wrong" }}{{ end }}
apiVersion: v1
kind: ConfigMap
metadata: {name: {{ .Release.Name }}}
data: {text: '{{ .Chart.Version }} {{ .Values.note }}'}
"""
GROUPS = {"HelmChart": "helm.cattle.io/v1", "HelmRelease": "helm.toolkit.fluxcd.io/v2", "Source": "skerry.io/v1",
          "Kustomization": "kustomize.toolkit.fluxcd.io/v1", "HelmRepository": "source.toolkit.fluxcd.io/v1",
          "GitRepository": "source.toolkit.fluxcd.io/v1", "Application": "argoproj.io/v1alpha1"}


def manifest(kind: str, key: str, annotations: dict[str, str] | None = None, **spec: Any) -> str:
    namespace, name = key.split("/")
    metadata = {"namespace": namespace, "name": name, "annotations": annotations or {}}
    return json.dumps({"apiVersion": GROUPS[kind], "kind": kind, "metadata": metadata, "spec": spec})


class Charts:
    """It has the chart `till`."""

    def __init__(self, *versions: str, address: str = "127.0.0.1") -> None:
        self.directory = pathlib.Path(temp_dir())
        self.server = GitServer(str(self.directory), address=address)
        self.url = self.server.url().rpartition("/")[0]
        self.entries: dict[str, object] = {}
        for version in versions:
            self.publish(version)

    def publish(self, version: str, template: str = TEMPLATE) -> None:
        files = {"Chart.yaml": json.dumps({"apiVersion": "v2", "name": "till", "version": version}), "templates/a.yaml": template}
        packed = io.BytesIO()
        with tarfile.open(fileobj=packed, mode="w:gz") as archive:
            for name, text in files.items():
                member = tarfile.TarInfo("till/" + name)
                member.size = len(text)
                archive.addfile(member, io.BytesIO(text.encode()))
        name = f"till-{version}.tgz"
        (self.directory / name).write_bytes(packed.getvalue())
        self.entries[version] = {"version": version, "digest": hashlib.sha256(packed.getvalue()).hexdigest(), "urls": [name]}
        (self.directory / "index.new").write_text(json.dumps({"apiVersion": "v1", "entries": {"till": list(self.entries.values())}}))
        (self.directory / "index.new").rename(self.directory / "index.yaml")

    def helm_chart(self, name: str, version: str, note: str = "a", annotations: dict[str, str] | None = None) -> str:
        return manifest("HelmChart", "kube-system/" + name, annotations, repo=self.url, chart="till", version=version,
                        targetNamespace="default", valuesContent=json.dumps({"note": note}))
