#!/usr/bin/env python3
"""Sources from archives, chart repositories and a real registry."""
import atexit, io, json, os, socket, subprocess, tarfile, urllib.request
from source_rig import TOOLS, GitServer, Source, basic, git as web, secret, server, sha256
from lib import check, done, poll


def pack(files, folder=""):
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w:gz") as tar:
        for name, content in files.items():
            info = tarfile.TarInfo(folder + name)
            info.size = len(content)
            tar.addfile(info, io.BytesIO(content.encode()))
    return out.getvalue()


def serve(path, content):
    os.makedirs(os.path.dirname(web.root + path), exist_ok=True)
    with open(web.root + path, "wb") as file:
        file.write(content)
    return "sha256:" + sha256(content)


def peak_kb():
    return int(open(f"/proc/{server.process.pid}/status").read().split("VmHWM:")[1].split()[0])


files, chart, login = {"a/b.yaml": "b: 1"}, {"Chart.yaml": "name: web"}, secret({"username": "me", "password": "word"})
digest = serve("/a.tgz", pack(files))
source = Source(archive={"url": web.base + "/a.tgz"}).expect("an archive", files=files, revision=digest).sync()
check(web.requests[-1]["status"] == 304, "is not downloaded again")
for what, content in (("a path that leads out", pack({"../x": ""})), ("half an archive", pack(files)[:60]), ("a portal's page", b"<html>"), ("nothing", b"")):
    serve("/a.tgz", content)
    source.sync().expect(what, "InvalidContent", files)
source.sync(archive={"digest": digest})  # first, since what has failed is tried again by itself
other = serve("/a.tgz", pack(chart, "web/"))
source.sync().expect("another digest", "InvalidContent", files, "instead of")
source.sync(archive={"digest": other}).expect("the right one", revision=other)
source.sync(archive=None, chart={"url": web.base + "/a.tgz"}).expect("a chart by its URL", files=chart)

mirror = GitServer(web.root)
entry = "  - digest: %s\n    description: " + "words " * 100 + "\n    urls:\n    - %s\n    version: %s\n"
index = "  web:\n" + entry % (other[7:], "../a.tgz", "1.2.0") + entry % (other[7:], mirror.base + "/a.tgz", "2.0.0") + entry % (digest[7:], "/a.tgz", "0.1.0")
serve("/large/index.yaml", ("entries:\n  filler:\n" + entry * 30000 + index).encode())
serve("/charts/index.yaml", ("entries:\n" + index).encode())
web.authorization, before = basic("me:word"), peak_kb()
source.sync(secretRef=login, chart={"url": web.base + "/large", "name": "web", "version": "^1"}).expect("a chart of a repository", files=chart, revision="1.2.0@" + other)
check(peak_kb() - before < 5000, f"an index of 20 MB takes {peak_kb() - before} kB")
source.sync(chart={"url": web.base + "/charts/", "version": None}).expect("the highest, on another host", revision="2.0.0@" + other)
check("Authorization" not in mirror.requests[-1]["headers"], "which gets no password")
source.sync(chart={"passCredentials": True})
check("Authorization" in mirror.requests[-1]["headers"], "unless it shall")
source.sync(chart={"url": web.base + "/charts?sig=abc", "version": "1.2.0"}).expect("a repository with a token in its query", revision="1.2.0@" + other)
check(web.requests[-1]["path"] == "/a.tgz?sig=abc", "which a relative URL gets too")
source.sync(chart={"version": "2.0.0"})
check(mirror.requests[-1]["path"] == "/a.tgz", "and another host does not")
source.sync(chart={"version": "0.1.0"}).expect("not what the index says", "InvalidContent")
source.sync(chart={"version": "5"}).expect("no such version", "NotFound")

open(server.dir + "/htpasswd", "w").write("me:$2b$04$CJrujxJ8hcMJXaknnzFU2.iFaOr5HxybobcMnHV6k7LBsSicpz1i.\n")
open(server.dir + "/registry.yaml", "w").write(json.dumps({"version": "0.1", "storage": {"inmemory": {}}, "http": {"addr": "127.0.0.1:5000"},
                                                           "auth": {"htpasswd": {"realm": "test", "path": server.dir + "/htpasswd"}}}))
registry = subprocess.Popen([TOOLS + "/bin/docker-registry", "serve", server.dir + "/registry.yaml"], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
atexit.register(registry.kill)
assert poll(lambda: socket.socket().connect_ex(("127.0.0.1", 5000)) == 0)


def push(name, tag, *layers):
    def send(method, url, body=b"", kind="application/octet-stream"):
        request = urllib.request.Request(url, body, {"Content-Type": kind, "Authorization": basic("me:word")}, method=method)
        return urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request).headers

    def blob(content, kind, title=""):
        digest = serve(f"/v2/{name}/blobs/sha256:{sha256(content)}", content)
        send("PUT", send("POST", base + "/blobs/uploads/")["Location"] + "&digest=" + digest, content)
        return {"mediaType": "application/vnd." + kind, "digest": digest, "size": len(content), "annotations": {"org.opencontainers.image.title": title}}

    base, kind = "http://127.0.0.1:5000/v2/" + name, "application/vnd.oci.image.manifest.v1+json"
    manifest = json.dumps({"schemaVersion": 2, "mediaType": kind, "config": blob(b"{}", "oci.empty.v1+json"), "layers": [blob(*layer) for layer in layers]}).encode()
    send("PUT", f"{base}/manifests/{tag}", manifest, kind)
    return serve(f"/v2/{name}/manifests/{tag}", manifest)


layer = pack(files)
digest = push("shop", "1.0.0", (layer, "cncf.flux.content.v1.tar+gzip"))
push("shop", "latest", (b"1", "oci.image.layer.v1.tar", "one.yaml"), (b"2", "oci.image.layer.v1.tar", "d/two.yaml"))
source.sync(chart=None, secretRef=None, oci={"url": "oci://127.0.0.1:5000/shop", "plainHTTP": True}).expect("a registry wants a password", "AuthenticationFailed")
source.sync(secretRef=login).expect("an artifact of plain files", files={"one.yaml": "1", "d/two.yaml": "2"})
config = secret({".dockerconfigjson": json.dumps({"auths": {"http://127.0.0.1:5000/v1/": {"auth": basic("me:word")[6:]}}})})
source.sync(secretRef=config, oci={"semver": "1.x"}).expect("one in a range, by a pull secret", files=files, revision="1.0.0@" + digest)
source.sync(oci={"digest": digest}).expect("by its digest", files=files, revision=digest)
push("charts/web", "1.0.0_up2", (b"signed", "cncf.helm.chart.provenance.v1.prov"), (pack(chart, "web/"), "cncf.helm.chart.content.v1.tar+gzip"))
source.sync(oci=None, chart={"url": "oci://127.0.0.1:5000/charts", "name": "web", "version": "1.0.0+up2", "plainHTTP": True}).expect("a chart", files=chart)
push("charts/till", "2.0.0", (pack({"Chart.yaml": "{apiVersion: v2, name: till, version: 2.0.0}", "templates/a.yaml": "{apiVersion: v1, kind: ConfigMap, metadata: {name: till}}"},
                                   "till/"), "cncf.helm.chart.content.v1.tar+gzip"))
server.must("POST", "/apis/helm.cattle.io/v1/namespaces/kube-system/helmcharts", {"apiVersion": "helm.cattle.io/v1", "kind": "HelmChart", "metadata": {"name": "till"}, "spec": {
    "chart": "oci://127.0.0.1:5000/charts/till", "version": "2.0.0", "plainHTTP": True, "dockerRegistrySecret": config}})
server.until("a HelmChart installs one", lambda: server.admin("GET", "/api/v1/namespaces/kube-system/configmaps/till")[0] == 200)

# The same files as a pull-through cache serves them: without a list of tags, or with an empty one.
cached = {"url": mirror.base.replace("http", "oci") + "/charts", "name": "web", "version": "1.0.0+up2", "plainHTTP": True}
Source(chart=cached).expect("an exact version needs no list of tags", files=chart).delete()
serve("/v2/charts/web/tags/list", b'{"tags": []}')
Source(chart=cached).expect("nor does it have to be listed", files=chart).delete()
Source(chart={**cached, "version": "1.0.1"}).expect("a version that is not there", "NotFound").delete()

# The same files behind a token server.
serve("/token", b'{"token": "t"}')
mirror.authorization, mirror.challenge = "Bearer t", f'Bearer realm="{web.base}/token",service="test"'
source.sync(chart=None, secretRef=login, oci={"url": mirror.base.replace("http", "oci") + "/shop:1.0.0", "plainHTTP": True}).expect("a token server", files=files)
serve("/v2/shop/blobs/sha256:" + sha256(layer), pack(chart))
source.sync(oci={"tag": "1.0.0"}).expect("a layer that was swapped", "InvalidContent", files)
done()
