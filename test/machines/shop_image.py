"""Builds the scenario's multi-platform image from busybox, and pushes it to the LAN's registry."""
import gzip
import hashlib
import http.client
import io
import json
import ssl
import tarfile
import urllib.parse
from pathlib import Path

import lan
from waiting import Failure

PLATFORMS = {
    "amd64": {"os": "linux", "architecture": "amd64"},
    "arm64": {"os": "linux", "architecture": "arm64", "variant": "v8"},
    "armhf": {"os": "linux", "architecture": "arm", "variant": "v7"},
}
# These come first in the index and hold no program. A node that takes one of them fails.
WORSE_PLATFORMS = [{"os": "linux", "architecture": "arm", "variant": "v6"}, {"os": "linux", "architecture": "386"}]
APPLETS = ["cat", "grep", "httpd", "nc", "netstat", "sh", "sleep", "stat", "sync", "truncate", "unshare", "wget"]
# GET / prints the version, the image's architecture, the greeting and the note. A query string replaces the note.
INDEX = """#!/bin/sh
[ -z "$QUERY_STRING" ] || (echo "$QUERY_STRING" >/data/note && sync /data/note /data)
printf 'Content-Type: text/plain\\r\\n\\r\\n'
echo {version} {arch} $GREETING $(cat /data/note)
"""
OCI = "application/vnd.oci.image."


def sha256(data: bytes) -> str:
    return "sha256:" + hashlib.sha256(data).hexdigest()


def layer(files: dict[str, bytes], links: dict[str, str]) -> bytes:
    archive = io.BytesIO()
    with tarfile.open(fileobj=archive, mode="w") as tar:
        for name, data in files.items():
            entry = tarfile.TarInfo(name)
            entry.mode, entry.size = 0o755, len(data)
            tar.addfile(entry, io.BytesIO(data))
        for name, target in links.items():
            entry = tarfile.TarInfo(name)
            entry.type, entry.linkname = tarfile.SYMTYPE, target
            tar.addfile(entry)
    return archive.getvalue()


class Repository:
    """The repository `shop` of the registry."""

    def __init__(self, ca: Path) -> None:
        self.tls = ssl.create_default_context(cafile=ca)

    def call(self, method: str, path: str, body: bytes = b"", media_type: str = "application/octet-stream") -> str:
        """Returns the path and query of the answer's Location."""
        connection = http.client.HTTPSConnection(lan.ROUTER, 5000, context=self.tls)
        try:
            connection.request(method, path, body, {"Content-Type": media_type})
            response = connection.getresponse()
            if response.status >= 300:
                raise Failure(f"registry: {method} {path}: {response.status} {response.read()!r}")
        except OSError as error:
            raise Failure(f"registry: {error}") from error
        finally:
            connection.close()
        location = urllib.parse.urlsplit(response.headers.get("Location", ""))
        return f"{location.path}?{location.query}"

    def push_blob(self, kind: str, data: bytes) -> dict[str, object]:
        self.call("PUT", self.call("POST", "/v2/shop/blobs/uploads/") + "&digest=" + sha256(data), data)
        return {"mediaType": OCI + kind, "digest": sha256(data), "size": len(data)}

    def push_manifest(self, kind: str, fields: dict[str, object], tag: str = "") -> dict[str, object]:
        data = json.dumps({"schemaVersion": 2, "mediaType": OCI + kind, **fields}).encode()
        self.call("PUT", f"/v2/shop/manifests/{tag or sha256(data)}", data, OCI + kind)
        return {"mediaType": OCI + kind, "digest": sha256(data), "size": len(data)}

    def push_image(self, platform: dict[str, str], layers: list[bytes]) -> dict[str, object]:
        config = {**platform, "config": {"Env": ["PATH=/bin"], "Cmd": ["httpd", "-f", "-p", "8080", "-h", "/www"]},
                  "rootfs": {"type": "layers", "diff_ids": [sha256(tar) for tar in layers]}}
        manifest = self.push_manifest("manifest.v1+json", {
            "config": self.push_blob("config.v1+json", json.dumps(config).encode()),
            "layers": [self.push_blob("layer.v1.tar+gzip", gzip.compress(tar, 1, mtime=0)) for tar in layers]})
        return {**manifest, "platform": platform}

    def push(self, version: str, busyboxes: dict[str, Path]) -> None:
        """Pushes shop:`version` for each architecture of `busyboxes`."""
        images = [self.push_image(platform, [layer({"empty": b""}, {})]) for platform in WORSE_PLATFORMS]
        for arch, busybox in busyboxes.items():
            base = layer({"bin/busybox": busybox.read_bytes()}, {f"bin/{name}": "busybox" for name in APPLETS})
            index = INDEX.format(version=version, arch=arch).encode()
            images.append(self.push_image(PLATFORMS[arch], [base, layer({"www/cgi-bin/index.cgi": index}, {})]))
        self.push_manifest("index.v1+json", {"manifests": images}, version)
