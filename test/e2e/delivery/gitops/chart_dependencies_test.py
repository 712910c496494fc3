#!/usr/bin/env python3
"""Dependencies that a chart in git has not vendored: repositories, Chart.lock, file://, host rules and the cache."""
import base64
import hashlib
import io
import json
import pathlib
import tarfile

from follower import APPS, Follower, git, scratch
from git_server import GitServer
from lib import check, done

VERSION = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: {{ .Chart.Name }}}\ndata: {value: '{{ .Chart.Version }} {{ .Values.note }}'}\n"
repository = GitServer(scratch.name + "/charts")


def publish(*versions):
    index = "apiVersion: v1\nentries:\n  db:\n"
    for version in versions:
        packed = io.BytesIO()
        with tarfile.open(fileobj=packed, mode="w:gz") as archive:
            for name, text in {"Chart.yaml": "{apiVersion: v2, name: db, version: %s}" % version, "templates/a.yaml": VERSION}.items():
                member = tarfile.TarInfo("db/" + name)
                member.size = len(text)
                archive.addfile(member, io.BytesIO(text.encode()))
        pathlib.Path(repository.root, f"db-{version}.tgz").write_bytes(packed.getvalue())
        index += f"  - version: {version}\n    digest: {hashlib.sha256(packed.getvalue()).hexdigest()}\n    urls:\n    - db-{version}.tgz\n"
    pathlib.Path(repository.root, "index.yaml").write_text(index + "generated: today\n")


def chart(*dependencies):
    return json.dumps({"apiVersion": "v2", "name": "shop", "version": "1.0.0", "dependencies": dependencies})


def db(version, **more):
    return {"name": "db", "version": version, "repository": repository.base, **more}


publish("1.0.0", "1.1.0", "2.0.0")
local = {"name": "till", "version": "*", "repository": "file://../../lib/till"}
commit = git.commit({"apps/shop/Chart.yaml": chart(db("1.x"), db("2.0.0", alias="next"), local), "apps/shop/values.yaml": "db: {note: a}",
                     "lib/till/Chart.yaml": "{apiVersion: v2, name: till, version: 0.1.0}", "lib/till/templates/a.yaml": VERSION})
s = Follower()
s.make("Source", "shop", git={"url": git.url()})
s.make("Application", "shop", source="shop", path="apps/shop", targetNamespace="default", pruneLimit="100%")
s.becomes("a chart with dependencies is installed", "Synced", commit, "shop")
check([s.value(name) for name in ("db", "next", "till")] == ["1.1.0 a", "2.0.0 ", "0.1.0 "], "with a range, an alias and a local chart")

s.push({"lib/till/templates/b.yaml": "{apiVersion: v1, kind: ConfigMap, metadata: {name: added}, data: {value: x}}"})
s.until("a new file of a local dependency is noticed", lambda: s.value("added"))
s.push({"apps/shop/Chart.lock": json.dumps({"dependencies": [db("2.0.0"), db("1.0.0")]})})
s.until("Chart.lock chooses the version", lambda: s.value("db") == "1.0.0 a")

asked = len(repository.requests)
s.push({"apps/shop/values.yaml": "db: {note: b}"})
s.until("other values are rendered", lambda: s.value("db") == "1.0.0 b")
check(len(repository.requests) == asked, "without a request for exact versions")
repository.down = True
s.stop()
s.start()
s.push({"apps/shop/Chart.lock": None})
s.until("after a restart, a range is rendered from the cache while the repository is down", lambda: s.value("db") == "1.1.0 b")

commit = s.push({"apps/shop/Chart.yaml": chart(db("3.0.0"))})
s.becomes("a version that cannot be fetched is reported", "RenderFailed", commit, "shop", says="dependency db")
check(s.value("next") == "2.0.0 ", "and nothing is pruned")
commit = s.push({"apps/shop/Chart.yaml": chart({**local, "repository": "file://../../../../etc"})})
s.becomes("file:// stays inside the Source", "RenderFailed", commit, "shop", says="the Source has no")

publish("3.0.0")
repository.down, repository.authorization = False, "Basic " + base64.b64encode(b"me:word").decode()
s.must("POST", "/api/v1/namespaces/kube-system/secrets", {"metadata": {"name": "login"}, "stringData": {"username": "me", "password": "word"}})
s.make("Source", "private", chart={"url": repository.base, "name": "db"}, secretRef={"name": "login"}, suspend=True)
s.push({"apps/shop/Chart.yaml": chart(db("3.0.0"))})
s.until("a Source of that repository provides its credentials", lambda: s.value("db") == "3.0.0 b")

registry = GitServer(scratch.name + "/registry")
layer = pathlib.Path(repository.root, "db-1.1.0.tgz").read_bytes()
digest = "sha256:" + hashlib.sha256(layer).hexdigest()
manifest = {"schemaVersion": 2, "mediaType": "application/vnd.oci.image.manifest.v1+json",
            "config": {"mediaType": "application/vnd.cncf.helm.config.v1+json", "digest": digest, "size": len(layer)},
            "layers": [{"mediaType": "application/vnd.cncf.helm.chart.content.v1.tar+gzip", "digest": digest, "size": len(layer)}]}
for name, content in {"blobs/" + digest: layer, "manifests/1.1.0": json.dumps(manifest).encode()}.items():
    path = pathlib.Path(registry.root, "v2/charts/db", name)
    path.parent.mkdir(parents=True)
    path.write_bytes(content)
url = registry.base.replace("http", "oci") + "/charts"
s.make("Source", "registry", chart={"url": url, "name": "db", "plainHTTP": True}, suspend=True)
s.push({"apps/shop/Chart.yaml": chart(db("1.1.0", repository=url))})
s.until("a dependency comes from an OCI registry", lambda: s.value("db") == "1.1.0 b")
s.must("DELETE", APPS + "shop")

elsewhere = GitServer(scratch.name + "/elsewhere", "127.0.0.2")
git.commit({"team/Chart.yaml": chart(db("3.0.0", repository=elsewhere.base))})
s.patch("/api/v1/namespaces/default", {"metadata": {"annotations": {"skerry.io/source-hosts": "127.0.0.1"}}})
s.make("Source", "team", "default", git={"url": git.url()})
s.make("Application", "team", "default", source="team", path="team")
s.becomes("the host rules of the namespace apply", "RenderFailed", "", "team", "default", says="may not call 127.0.0.2")
check(not elsewhere.requests, "before any request")
done()
