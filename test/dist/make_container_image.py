#!/usr/bin/env python3
"""Writes Skerry's container image as an OCI archive, without a container engine.

    make_container_image.py OUTPUT ARCH VERSION EXECUTABLE [LICENSE_FILE...]

The bytes depend only on the arguments, $SOURCE_DATE_EPOCH and Debian's package ca-certificates.
"""
import gzip
import hashlib
import io
import json
import os
import sys
import tarfile
import time
from pathlib import Path

PLATFORMS = {
    "amd64": {"os": "linux", "architecture": "amd64"},
    "arm64": {"os": "linux", "architecture": "arm64"},
    "armhf": {"os": "linux", "architecture": "arm", "variant": "v7"},
}
MEDIA_TYPE = "application/vnd.oci.image."
EPOCH = int(os.environ.get("SOURCE_DATE_EPOCH", "0"))

Entry = tuple[tarfile.TarInfo, bytes]


def entry(name: str, data: bytes = b"", mode: int = 0o644, kind: bytes = tarfile.REGTYPE, target: str = "") -> Entry:
    info = tarfile.TarInfo(name)
    info.size, info.mode, info.type, info.linkname, info.mtime = len(data), mode, kind, target, EPOCH
    return info, data


def archive(entries: list[Entry]) -> bytes:
    """Returns a tar archive of the entries and their parent directories."""
    parents = {str(parent) for info, _ in entries for parent in Path(info.name).parents[:-1]}
    output = io.BytesIO()
    with tarfile.open(fileobj=output, mode="w", format=tarfile.USTAR_FORMAT) as tar:
        for info, data in [entry(name, mode=0o755, kind=tarfile.DIRTYPE) for name in sorted(parents)] + entries:
            tar.addfile(info, io.BytesIO(data))
    return output.getvalue()


def public_ca_certificates() -> bytes:
    """The bundle in /etc/ssl is not used, because it includes the private CAs of the build host."""
    files = sorted(Path("/usr/share/ca-certificates/mozilla").glob("*.crt"))
    if not files:
        sys.exit("the certificates of the package ca-certificates are missing")
    return b"".join(file.read_bytes().rstrip() + b"\n" for file in files)


def root_file_system(executable: Path, licenses: list[Path]) -> bytes:
    ca_license = "usr/share/doc/ca-certificates/copyright"
    return archive([
        entry("bin/skerry", executable.read_bytes(), 0o755),
        *(entry(f"bin/{name}", mode=0o777, kind=tarfile.SYMTYPE, target="skerry") for name in ("kubectl", "skerry-init")),
        entry("etc/passwd", b"root:x:0:0:root:/root:/sbin/nologin\n"),
        entry("etc/group", b"root:x:0:\n"),
        entry("etc/ssl/certs/ca-certificates.crt", public_ca_certificates()),
        *(entry(name, mode=0o755, kind=tarfile.DIRTYPE) for name in ("etc/skerry", "run", "var/lib/skerry", "var/log")),
        entry("root", mode=0o700, kind=tarfile.DIRTYPE),
        entry("tmp", mode=0o1777, kind=tarfile.DIRTYPE),
        entry("var/run", mode=0o777, kind=tarfile.SYMTYPE, target="../run"),
        entry(ca_license, Path("/", ca_license).read_bytes()),
        *(entry(f"usr/share/doc/skerry/{file.name}", file.read_bytes()) for file in licenses),
    ])


def encode(value: object) -> bytes:
    return json.dumps(value, sort_keys=True, separators=(",", ":")).encode()


def digest(blob: bytes) -> str:
    return "sha256:" + hashlib.sha256(blob).hexdigest()


def blob_path(blob: bytes) -> str:
    return "blobs/" + digest(blob).replace(":", "/")


def descriptor(kind: str, blob: bytes) -> dict[str, object]:
    return {"mediaType": MEDIA_TYPE + kind, "digest": digest(blob), "size": len(blob)}


def image_config(arch: str, version: str, root: bytes) -> bytes:
    created = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(EPOCH))
    return encode({
        **PLATFORMS[arch],
        "created": created,
        "config": {
            "Entrypoint": ["/bin/skerry-init"],
            "Cmd": ["server"],
            "Env": ["PATH=/usr/sbin:/usr/bin:/sbin:/bin"],
            "ExposedPorts": {"6443/tcp": {}},
            "Volumes": {"/var/lib/skerry": {}},  # Pods' overlay mounts cannot write to the container's own overlay.
            "Labels": {"org.opencontainers.image.title": "Skerry", "org.opencontainers.image.version": version},
        },
        "rootfs": {"type": "layers", "diff_ids": [digest(root)]},
        "history": [{"created": created, "created_by": "make dist"}],
    })


def image(arch: str, version: str, root: bytes) -> bytes:
    name = f"localhost/skerry:{version}"
    layer = gzip.compress(root, compresslevel=6, mtime=0)
    config = image_config(arch, version, root)
    manifest = encode({"schemaVersion": 2, "mediaType": MEDIA_TYPE + "manifest.v1+json",
                       "config": descriptor("config.v1+json", config), "layers": [descriptor("layer.v1.tar+gzip", layer)]})
    reference: dict[str, object] = {
        **descriptor("manifest.v1+json", manifest), "platform": PLATFORMS[arch],
        "annotations": {"org.opencontainers.image.ref.name": name, "io.containerd.image.name": name}}
    return archive([
        entry("oci-layout", encode({"imageLayoutVersion": "1.0.0"})),
        entry("index.json", encode({"schemaVersion": 2, "mediaType": MEDIA_TYPE + "index.v1+json", "manifests": [reference]})),
        # This file makes it a Docker archive too.
        entry("manifest.json", encode([{"Config": blob_path(config), "RepoTags": [name], "Layers": [blob_path(layer)]}])),
        *(entry(blob_path(blob), blob) for blob in (manifest, config, layer)),
    ])


def main() -> None:
    if len(sys.argv) < 5 or sys.argv[2] not in PLATFORMS:
        sys.exit(__doc__)
    output, arch, version, executable, *licenses = sys.argv[1:]
    Path(output).write_bytes(image(arch, version, root_file_system(Path(executable), [Path(name) for name in licenses])))


if __name__ == "__main__":
    main()
