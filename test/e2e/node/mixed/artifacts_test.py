#!/usr/bin/env python3
"""OCI artifacts and URLs are cached, shared and repaired like images (docs/workloads/images.md)."""
import base64
import bz2
import glob
import gzip
import http.server
import io
import json
import os
import secrets
import socket
import ssl
import threading
import zipfile

from e2e.edge.registries import NODES, OCI, PODS, Registry, digest, log_of, state_of, tar_of
from lib import IP, Lan, check, done, poll, sh, temp_dir

TITLE = "org.opencontainers.image.title"
TOKEN, PASSWORD = "token-" + secrets.token_hex(8), "password-" + secrets.token_hex(8)
files, redirects, cut_once, requests = {}, {}, set(), []


class Files(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        path = self.path.split("?")[0]
        start = int(self.headers.get("Range", "bytes=0-")[6:-1])
        requests.append((path, start))
        login = "Basic " + base64.b64encode(f"user:{PASSWORD}".encode()).decode()
        denied = path.startswith("/private/") and (self.headers["Authorization"], self.path) != (login, f"{path}?t={TOKEN}")
        status = 302 if path in redirects else 403 if denied else 404 if path not in files else 206 if start else 200
        body = files[path][start:] if status < 300 else b""
        self.send_response(status)
        if path in redirects:
            self.send_header("Location", redirects[path])
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body[:len(body) // 2] if path in cut_once else body)
        cut_once.discard(path)

    def log_message(self, *arguments):
        pass


def serve(port, context=None):
    web = http.server.ThreadingHTTPServer((IP, port), Files)
    if context:
        web.socket = context.wrap_socket(web.socket, server_side=True)
    threading.Thread(target=web.serve_forever, daemon=True).start()


def publish(path, data, site=f"http://{IP}:8080"):
    files[path] = data
    return f"{site}{path}@{digest(data)}"


def downloads(path):
    return [start for requested, start in requests if requested == path]


def script(words):
    """A program that shows that it runs."""
    return f"#!/bin/sh\necho {words}\nexec sleep 999\n".encode()


def start(node, image, *command, **fields):
    container = {"name": "main", "image": image} | ({"command": list(command)} if command else {}) | fields
    spec = {"runtimeClassName": "host", "nodeName": node.name, "terminationGracePeriodSeconds": 0, "containers": [container]}
    return server.must("POST", PODS, {"metadata": {"generateName": "pod-"}, "spec": spec})["metadata"]["name"]


def prints(what, words, *pods):
    for pod in pods:
        found = poll(lambda: words.encode() in server.admin("GET", f"{PODS}/{pod}/log", raw=True)[1])
        check(found, f"{what}: {state_of(server, pod)}")


def fails(what, pod, words):
    check(poll(lambda: words in state_of(server, pod)), f"{what}: {state_of(server, pod)}")
    server.must("DELETE", f"{PODS}/{pod}")


def layout_of(layers, config_type="application/vnd.oci.empty.v1+json", **fields):
    """The manifest and the blobs of an artifact. A layer is (data, media type, annotations)."""
    def descriptor(data, kind, annotations):
        return {"mediaType": kind, "digest": digest(data), "size": len(data), "annotations": annotations}
    manifest = {"schemaVersion": 2, "mediaType": OCI + "manifest.v1+json", "config": descriptor(b"{}", config_type, {}),
                "layers": [descriptor(*layer) for layer in layers]} | fields
    return json.dumps(manifest).encode(), [b"{}"] + [layer[0] for layer in layers]


def push(name, manifest, blobs):
    repository, tag = name.split(":")
    for data in blobs:
        place = registry.call("POST", f"/v2/{repository}/blobs/uploads/")["Location"]
        registry.call("PUT", place[place.index("/v2/"):] + "&digest=" + digest(data), data)
    registry.call("PUT", f"/v2/{repository}/manifests/{tag}", manifest, OCI + "manifest.v1+json")
    return f"{registry.host}/{name}"


def oras_file(title, data):
    return data, OCI + "layer.v1.tar", {TITLE: title}


lan = Lan()
registry = Registry(5000)
tls = temp_dir()
sh("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=files", "-addext", f"subjectAltName=IP:{IP}",
   "-keyout", tls + "/key", "-out", tls + "/cert")
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(tls + "/cert", tls + "/key")
with open(tls + "/registries.yaml", "w") as f:
    json.dump({"configs": {f"{IP}:8443": {"tls": {"ca_file": tls + "/cert"}}}}, f)
serve(8080)
serve(8443, context)
serve(8444, context)
FLAGS = ["--enable-runtime", "host", "--insecure-registry", registry.host, "--private-registry", tls + "/registries.yaml",
         "--http-proxy", f"http://{IP}:8080", "--no-proxy", "10.98.7.0/24"]
server = lan.machine("server").run("server")
a, b = [lan.agent(server, *FLAGS, name=name) for name in "ab"]
lan.until("both nodes are ready", lambda: server.is_ready(a) and server.is_ready(b))
lan.until("the RuntimeClass exists", lambda: server.admin("GET", "/apis/node.k8s.io/v1/runtimeclasses/host")[0] == 200)

print("URLs")
scale = publish("/scale", script("scale"))
prints("a single file needs no command", "scale", start(a, scale))
prints("another URL, Nomad's syntax and the policy Always", "scale",
       start(a, f"http://{IP}:8080/elsewhere/scale?checksum={digest(files['/scale'])}", imagePullPolicy="Always"))
prints("the same checksum under another file name", "scale", start(a, f"http://{IP}:8080/renamed@{digest(files['/scale'])}"))
prints("a peer provides it", "scale", start(b, scale))
check(requests == [("/scale", 0)], f"all that took one download: {requests}")

for command in (["run", "till"], ["create", "deployment", "till"]):
    url = f"http://{IP}:8080/Till.jar?checksum={digest(b'till')}"
    made = sh(*server.command(*command, "--image", url, "--dry-run=server", "-o", "json"), check=False)
    check(url in made.stdout, f"kubectl {command[0]} takes a URL: {made.stderr}")

packed = io.BytesIO()
with zipfile.ZipFile(packed, "w", zipfile.ZIP_DEFLATED) as zip_file:
    zip_file.writestr("bin/run", script("zipped"))
    zip_file.writestr("data", os.urandom(1_000_000))
bundle = publish("/bundle.zip", packed.getvalue())
cut_once.add("/bundle.zip")
prints("two nodes want one zip at the same time", "zipped", *[start(node, bundle, "sh", "bin/run") for node in (a, b)])
check(downloads("/bundle.zip") == [0, len(packed.getvalue()) // 2], f"one downloads it, and resumes after a cut: {downloads('/bundle.zip')}")

redirects["/latest/tool.bz2"] = f"https://{IP}:8443/tool-2.bz2?signature=1"
publish("/tool-2.bz2", bz2.compress(script("redirected")))
prints("a redirect to a host with a private CA", "redirected", start(a, f"http://{IP}:8080/latest/tool.bz2@{digest(files['/tool-2.bz2'])}"))

# The file server also acts as the proxy, which gets the whole URL as the path.
prints("a host that only the proxy knows", "proxied", start(a, publish("http://files.example/proxied", script("proxied"), site="")))

forged = publish("/forged.gz", gzip.compress(script("honest")))
prints("a node has a compressed file", "honest", start(a, forged))
with open(glob.glob(f"{a.data}/images/origins/*/blob-{forged[-64:]}")[0], "wb") as f:
    f.write(gzip.compress(script("forged")))
prints("its peer does not accept other content", "honest", start(b, forged))
check(len(downloads("/forged.gz")) == 2 and "it has the digest" in log_of(b), "and downloads the file itself")

print("Credentials")
public_form = publish("/private/till", script("till"))
private = public_form.replace("//", f"//user:{PASSWORD}@").replace("@sha256", f"?t={TOKEN}@sha256")
prints("the user and the query reach the server", "till", start(a, private))
fails("a peer without them does not get the file", start(b, public_form), "HTTP status 403")
prints("a peer with them does", "till", start(b, private))
check(len(downloads("/private/till")) == 2, "without a download of its own")
lan.until("the Node lists the URL without them", lambda: public_form in json.dumps(server.must("GET", NODES + "/a")["status"]["images"]))
check(public_form in a.skerry("images", "list").stdout, "so does skerry images list")

print("Errors")
secret_site = f"user:{PASSWORD}@{IP}"
redirects["/inward"] = "http://127.0.0.1:8081/file"  # the node's own network namespace, where nothing listens
errors = {"has no checksum": f"http://{secret_site}:8080/scale?t={TOKEN}",
          "wrong checksum": f"http://{secret_site}:8080/scale?t={TOKEN}@{digest(b'wrong')}",
          "HTTP status 404": f"http://{secret_site}:8080/absent?t={TOKEN}@{digest(b'absent')}",
          "certificate": f"https://{secret_site}:8444/scale?t={TOKEN}@{digest(b'untrusted')}",
          "is a loopback or link-local address": f"http://{IP}:8080/inward@{digest(b'inward')}",
          "leads out of": publish("/outside.tar", tar_of({"../outside": b"x"}))}
for words, pod in {words: start(a, image, "true") for words, image in errors.items()}.items():
    fails("the status names the cause", pod, words)
told = json.dumps([server.must("GET", NODES), server.must("GET", "/api/v1/events")]) + log_of(a) + log_of(b) + sh("cat", a.data + "/images/images.json").stdout
check("wrong checksum" in told and TOKEN not in told and PASSWORD not in told, "no Node, event, log or list of images has the credentials")

print("Repair")
fragile = publish("/private/fragile", b"#!/bin/sh\necho whole\nexec sleep 999\n").replace("//", f"//user:{PASSWORD}@").replace("@sha256", f"?t={TOKEN}@sha256")
pod = start(a, fragile)
prints("a program runs", "whole", pod)
server.must("DELETE", f"{PODS}/{pod}")
with open(glob.glob(a.data + "/images/layers/*/fs/app/fragile")[0], "r+b") as f:
    f.write(b"#!/bin/sh\nexit 1    \n")
prints("its damaged file is downloaded again", "whole", start(a, fragile))

print("OCI artifacts")
assert poll(lambda: socket.socket().connect_ex((IP, registry.port)) == 0)
directory = (gzip.compress(tar_of({"conf/words": b"from a directory"})), OCI + "layer.v1.tar+gzip", {TITLE: "conf", "io.deis.oras.content.unpack": "true"})
manifest, blobs = layout_of([oras_file("run", script("$(cat conf/words)")), directory])
prints("a file and a directory as oras pushes them", "from a directory", start(a, push("oras:1", manifest, blobs), "./run"))
flux = (gzip.compress(tar_of({"run": script("flux")})), "application/vnd.cncf.flux.content.v1.tar+gzip", {})
prints("an artifact as flux pushes it", "flux", start(a, push("flux:1", *layout_of([flux], "application/vnd.cncf.flux.config.v1+json")), "sh", "run"))
fails("a title cannot leave the directory", start(a, push("outside:1", *layout_of([oras_file("../bin/sh", b"x")]))), "leads out of")
registry.cut(a, b)
prints("without the registry, a peer provides one by digest", "from a directory", start(b, f"{registry.host}/oras@{digest(manifest)}", "./run"))

program, program_blobs = layout_of([oras_file("imported", script("imported"))])
entry = {"mediaType": OCI + "manifest.v1+json", "digest": digest(program), "size": len(program)}
signature, signature_blobs = layout_of([oras_file("signature", b"signed")], subject=entry)
index = {"schemaVersion": 2, "manifests": [entry | {"annotations": {"org.opencontainers.image.ref.name": f"{IP}:5001/imported:1"}},
                                           entry | {"digest": digest(signature), "size": len(signature)}]}
with open(a.dir + "/layout.tar", "wb") as f:
    f.write(tar_of({"index.json": json.dumps(index).encode()} |
                   {"blobs/sha256/" + digest(data)[7:]: data for data in [program, signature, *program_blobs, *signature_blobs]}))
imported = a.skerry("images", "import", a.dir + "/layout.tar")
check([line.split()[0] for line in imported.stdout.splitlines()] == [f"{IP}:5001/imported:1"], f"a layout is imported without its signature: {imported}")
server.patch(NODES + "/a", {"metadata": {"labels": {"node-role.kubernetes.io/image-source": "true"}}})
prints("an image source provides it by tag", "imported", start(b, f"{IP}:5001/imported:1"))

check(a.skerry("images", "remove", scale).returncode == 0 and scale not in a.skerry("images", "list").stdout, "skerry images remove takes a URL")
done()
