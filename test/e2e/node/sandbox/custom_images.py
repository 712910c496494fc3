"""Images that are the busybox test image plus layers of a test's own."""
import hashlib
import io
import json
import os
import tarfile
from typing import NamedTuple

BUSYBOX = os.path.join(os.environ.get("TEST_TOOLS", "build/test-tools"), "images", "busybox.tar")


class Entry(NamedTuple):
    """A file if it has data, a symbolic link if it has a target, and otherwise a directory."""
    path: str
    data: bytes | None = None
    mode: int = 0o755
    owner: int = 0
    target: str = ""


def pack(entries: list[Entry]) -> bytes:
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w") as tar:
        for entry in entries:
            info = tarfile.TarInfo(entry.path)
            info.mode, info.uid, info.gid, info.linkname = entry.mode, entry.owner, entry.owner, entry.target
            if entry.data is None:
                info.type = tarfile.SYMTYPE if entry.target else tarfile.DIRTYPE
            info.size = len(entry.data or b"")
            tar.addfile(info, io.BytesIO(entry.data or b""))
    return out.getvalue()


def write_image(path: str, tag: str, settings: dict[str, object], *layers: list[Entry]) -> None:
    """Writes a Docker archive. `settings` is the "config" object of the image."""
    with tarfile.open(BUSYBOX) as base:
        def read(name: str) -> bytes:
            member = base.extractfile(name)
            assert member is not None
            return member.read()
        manifest = json.loads(read("manifest.json"))[0]
        config = json.loads(read(manifest["Config"]))
        tars = [read(manifest["Layers"][0]), *map(pack, layers)]
    config["config"].update(settings)
    config["rootfs"]["diff_ids"] = ["sha256:" + hashlib.sha256(tar).hexdigest() for tar in tars]
    files = [Entry(f"{i}.tar", tar) for i, tar in enumerate(tars)]
    index = [{"Config": "config.json", "RepoTags": [tag], "Layers": [file.path for file in files]}]
    files += [Entry("config.json", json.dumps(config).encode()), Entry("manifest.json", json.dumps(index).encode())]
    with open(path, "wb") as archive:
        archive.write(pack(files))
