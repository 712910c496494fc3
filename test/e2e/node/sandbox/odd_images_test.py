#!/usr/bin/env python3
"""Archives, layers and configurations that containerd accepts work here too (docs/workloads/images.md)."""
import bz2
import gzip
import hashlib
import http.server
import json
import struct
import subprocess
import tarfile
import threading

import pods
from custom_images import BUSYBOX, Entry, pack
from lib import SKERRY, Server, check, done, sh

OCI = "application/vnd.oci.image."
LASTLOG = 292 * 300001

with tarfile.open(BUSYBOX) as source:
    about = json.load(source.extractfile("manifest.json"))[0]
    BASE, ARCHITECTURE = source.extractfile(about["Layers"][0]).read(), json.load(source.extractfile(about["Config"]))["architecture"]


def digest(data):
    return "sha256:" + hashlib.sha256(data).hexdigest()


class Layout:
    """The blobs of an OCI image layout."""

    def __init__(self):
        self.blobs = {}

    def add(self, content, media_type, **more):
        data = content if isinstance(content, bytes) else json.dumps(content).encode()
        self.blobs[digest(data)] = data
        return {"mediaType": media_type, "digest": digest(data), "size": len(data), **more}

    def manifest(self, config, layers, **more):
        return self.add({"schemaVersion": 2, "config": self.add(config, OCI + "config.v1+json"), "layers": layers}, OCI + "manifest.v1+json", **more)

    def image(self, settings, *tars, architecture=ARCHITECTURE, extra=(), urls=(), **more):
        config = {"os": "linux", "architecture": architecture, "config": settings, "rootfs": {"diff_ids": [digest(tar) for tar in (BASE, *tars)]}}
        layers = [self.add(gzip.compress(tar, 6), OCI + "layer.v1.tar+gzip", urls=list(urls)) for tar in tars]
        return self.manifest(config, [self.add(BASE, OCI + "layer.v1.tar"), *extra, *layers], platform={"os": "linux", "architecture": architecture}, **more)

    def docker_item(self, image, *tags):
        manifest = json.loads(self.blobs[image["digest"]])
        return {"Config": path_of(manifest["config"]["digest"]), "RepoTags": tags, "Layers": [path_of(layer["digest"]) for layer in manifest["layers"]]}

    def archive(self, *entries, docker=None):
        files = [Entry(path_of(name), data) for name, data in self.blobs.items()]
        files.append(Entry("index.json", json.dumps({"schemaVersion": 2, "manifests": entries}).encode()))
        files.append(files[-1])  # `tar -r` repeats names.
        return pack(files + ([Entry("manifest.json", json.dumps(docker).encode())] if docker else []))


def path_of(name):
    return "blobs/sha256/" + name[7:]


def named(name):
    return {"io.containerd.image.name": name}


def lz4(data):
    """A frame of stored blocks. The tar's last 1,000 zeros are a copy that overlaps itself and reaches into the block before."""
    body, frame = data[:-1000], bytes.fromhex("04224d184040c0")
    for at in range(0, len(body), 1 << 16):
        block = body[at:at + (1 << 16)]
        frame += struct.pack("<I", len(block) | 1 << 31) + block
    last = b"\x0f\x01\x00\xff\xff\xff\xd3" + b"\x50" + bytes(5)
    return frame + struct.pack("<I", len(last)) + last + bytes(4)


def import_archive(data):
    """From a pipe, and with a umask that must not reach the image's files."""
    result = subprocess.run([SKERRY, "images", "import", "-", *s.own], input=data, capture_output=True, umask=0o077)
    return result.returncode, (result.stdout + result.stderr).decode()


def output_of(name, image, policy="Never"):
    pods.make(s, name, {"name": "c", "image": image, "imagePullPolicy": policy})
    status = pods.wait(s, name, lambda status: pods.ended(status) or "Err" in json.dumps(status))
    return pods.log(s, name).split() if pods.ended(status) else status


s = Server(node=True)
s.wait_node()
s.account_token()

print("Layers and configurations")
layout = Layout()
odd = pack([Entry("./", mode=0o700), Entry("implied/inner/file", b"implied\n", 0o644), Entry("a/../../dots", b"dots\n", 0o644),
            Entry("gr\u00fc\u00dfe", b"name\n", 0o644), Entry("var/log/lastlog", bytes(LASTLOG), 0o644)])
unpadded = pack([Entry("unpadded", b"unpadded\n", 0o644)])[:512 + 9]
script = "cat /implied/inner/file /dots /gr\u00fc\u00dfe /unpadded; stat -c %a /; stat -c %s /var/log/lastlog; pwd; id -u; echo ${GONE-unset}"
settings = {"entrypoint": ["sh", "-c"], "cmd": [script], "Workingdir": "/implied", "user": "1000:absent", "env": ["GONE=1", "GONE"]}
note = layout.add(b"{}", "application/vnd.in-toto+json")
code, text = import_archive(layout.archive(layout.image(settings, odd, b"", bytes(1024), unpadded, extra=[note], annotations=named("test.example/odd:1"))))
check(code == 0, "an image with odd layers is imported from standard input: " + text)
found = output_of("odd", "test.example/odd:1")
check(found == ["implied", "dots", "name", "unpadded", "755", str(LASTLOG), "/implied", "1000", "unset"], f"it runs as with containerd: {found}")
blocks = sh("find", s.dir + "/data/images/layers", "-name", "lastlog", "-printf", "%k").stdout
check(int(blocks) < 1024, f"its zeros take no disk space: {blocks} KiB")

print("Archives")
layout = Layout()
own, foreign = layout.image({"Cmd": ["echo", "own"]}), layout.image({"Cmd": ["echo", "foreign"]}, architecture="s390x")
absent = {"digest": digest(b"absent"), "size": 6, "platform": own["platform"]}
index = layout.add({"schemaVersion": 2, "manifests": [foreign, absent, own]}, OCI + "index.v1+json", annotations=named("test.example/both:1"))
only_foreign = layout.add({"schemaVersion": 2, "manifests": [foreign]}, OCI + "index.v1+json", annotations=named("test.example/foreign:1"))
signature = layout.manifest({"rootfs": {"diff_ids": [digest(b"signed")]}}, [layout.add(b"signed", "application/vnd.dev.cosign.simplesigning.v1+json")],
                            annotations=named("test.example/both:signature"))
docker = [layout.docker_item(foreign, "test.example/both:1"), layout.docker_item(own, "test.example/alias:2")]
code, text = import_archive(layout.archive(only_foreign, signature, index, docker=docker))
check(code == 0 and [line.split()[0] for line in text.splitlines()] == ["test.example/both:1", "test.example/alias:2"],
      "an export with both formats, other platforms and a signature gives one image with both names: " + text)
for name, image in (("tag", "both:1"), ("digest", "both:1@" + index["digest"]), ("alias", "alias@" + index["digest"])):
    found = output_of(name, "test.example/" + image)
    check(found == ["own"], f"{image} is this machine's image: {found}")
code, text = import_archive(layout.archive(only_foreign))
check(code != 0 and "no match for platform" in text, "an archive without an image for this machine is refused: " + text)

for name, compress in (("bzip2", lambda data: bz2.compress(data[:5000], 1) + bz2.compress(data[5000:], 1)), ("lz4", lz4)):
    layout = Layout()
    data = compress(layout.archive(layout.image({}, pack([Entry(name, name.encode() * 999)]), annotations=named(f"test.example/{name}:1"))))
    code, text = import_archive(data[:len(data) // 2])
    check(code != 0 and "cut short" in text, f"half of an archive in {name} is refused: {text}")
    code, text = import_archive(data)
    check(code == 0 and f"test.example/{name}:1" in text, f"the whole is imported: {text}")

print("A foreign layer")


class Registry(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        data = served.get(self.path)
        self.send_response(404 if data is None else 200)
        self.send_header("Content-Length", str(len(data or b"")))
        self.end_headers()
        self.wfile.write(data or b"")

    def log_message(self, *arguments):
        pass


registry = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Registry)
host, layout = f"127.0.0.1:{registry.server_port}", Layout()
image = layout.image({"Cmd": ["cat", "/foreign"]}, pack([Entry("foreign", b"fetched")]), urls=[f"http://{host}/gone", f"http://{host}/elsewhere"])
manifest = json.loads(layout.blobs[image["digest"]])
served = {"/elsewhere": layout.blobs.pop(manifest["layers"][-1]["digest"]), "/v2/app/manifests/1": layout.blobs[image["digest"]]}
served |= {"/v2/app/blobs/" + name: data for name, data in layout.blobs.items()}
threading.Thread(target=registry.serve_forever, daemon=True).start()
found = output_of("foreign", host + "/app:1", "IfNotPresent")
check(found == ["fetched"], f"a layer that the registry lacks comes from its URLs: {found}")
done()
