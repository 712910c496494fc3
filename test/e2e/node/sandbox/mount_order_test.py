#!/usr/bin/env python3
"""No mount hides a volume, however the paths are written and wherever the image's links lead."""
import os
from pathlib import Path

import pods
from custom_images import Entry, write_image
from lib import SKERRY, Server, check, done, sh

IMAGE = "test.example/links:1"

s = Server(node=True)
write_image(s.dir + "/links.tar", IMAGE, {"Volumes": {"/declared/": {}}}, [
    Entry("run"), Entry("var/run", target="../run"), Entry("srv/app/state"), Entry("state", target="/srv/app/state"),
    Entry("deep/er/link", target="/srv"), Entry("declared")])
s.wait_node()
s.account_token()
sh(SKERRY, "images", "import", s.dir + "/links.tar", *s.own)

# Where a directory of the node is mounted, where the container writes, and where emptyDirs are mounted after it.
CASES = {
    "trailing-slash": ("/app/data", "/app/data", ["/app/"]),
    "double-slash": ("/app/data", "/app/data", ["//app//"]),
    "dots": ("/app/data", "/app/data", ["/app/./other/../."]),
    "relative": ("app/data", "/app/data", ["app/"]),
    "parent-through-link": ("/run/db", "/run/db", ["/var/run"]),
    "deeper-parent-through-link": ("/srv/app", "/srv/app", ["/deep/er/link"]),
    "child-through-link": ("/state", "/srv/app/state", ["/srv/app"]),
    "link-under-mount": ("/var/run/db", "/var/run/db", ["/var", "/run/db"]),
    "in-image-volume": ("/declared//db", "/declared/db", []),
    "scratch-twice": ("/data", "/data", ["/run", "/var/run"]),
}
HIDDEN = {"same-path": ("/data", "/data", ["/data/"]), "same-through-link": ("/run", "/run", ["/var/run"])}


def start(name, mounted, written, others):
    os.mkdir(f"{s.dir}/{name}")
    mounts = [{"name": "kept", "mountPath": mounted}] + [{"name": f"e{i}", "mountPath": path} for i, path in enumerate(others)]
    volumes = [{"name": "kept", "hostPath": {"path": f"{s.dir}/{name}"}}] + [{"name": f"e{i}", "emptyDir": {}} for i in range(len(others))]
    container = pods.shell(f"mkdir -p {written} && echo kept >{written}/file", image=IMAGE, volumeMounts=mounts)
    code, answer = pods.make(s, name, container, volumes=volumes, automountServiceAccountToken=False)
    assert code == 201, answer


for name, case in {**CASES, **HIDDEN}.items():
    start(name, *case)
for name in CASES:
    status = pods.wait(s, name, pods.ended)
    check(status["phase"] == "Succeeded" and Path(s.dir, name, "file").exists(), f"{name}: what is written is on the volume")
for name in HIDDEN:
    status = pods.wait(s, name, lambda status: pods.ended(status) or "would be hidden" in str(status))
    check("would be hidden" in str(status), f"{name}: the container is refused")
done()
