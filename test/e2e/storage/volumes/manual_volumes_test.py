#!/usr/bin/env python3
"""What an administrator puts at a volume's path is never replaced, and no pod gets other data than what is there."""
import os

from disks import CLAIMS, PODS, Machine, comes, of_claim, until
from lib import check, done, sh, temp_dir

s = Machine("--disable", "local-storage")


def fault(claim):
    conditions = s.must("GET", CLAIMS + claim)["status"].get("conditions", [])
    return "".join(condition.get("message", "") for condition in conditions if condition["status"] == "True")


def make_disk_file(path, text):
    content = temp_dir()
    with open(content + "/rows", "w") as rows:
        rows.write(text)
    sh("mkfs.ext4", "-q", "-b", "4096", "-d", content, path + ".new", "16M")
    os.rename(path + ".new", path + ".img")


def make_directory(path, text):
    if os.path.exists(path):
        os.rename(path, path + ".old")
    os.mkdir(path)
    with open(path + "/rows", "w") as rows:
        rows.write(text)


for name, make in ("file", make_disk_file), ("directory", make_directory):
    path = f"{s.dir}/pvc-{name}"
    make(path, "first")
    s.pod(name, s.static_claim(name, "16Mi", {"local": {"path": path}, "mountOptions": ["noatime"]}, "node-1"))
    check(s.run(name, "cat /v/rows") == "first", f"a pod has the {name}")
    make(path, "put back")
    s.pod(name + "-next", of_claim(name))
    comes(f"no further pod gets the replaced {name}", lambda name=name: s.told(name + "-next", "FailedMount", "was replaced"))
    comes("its claim says so", lambda name=name: "was replaced" in fault(name))
    check(s.run(name, "cat /v/rows") == "first", "the running pod can copy out its data")
    s.delete(PODS + name)
    check(s.run(name + "-next", "cat /v/rows") == "put back", "once that is deleted, the waiting pod gets what is there")
    comes("and the fault ends", lambda name=name: not fault(name))

path = s.dir + "/half"
make_directory(path, "half")
open(path + ".restoring", "w").close()
s.pod("half", s.static_claim("half", "16Mi", {"local": {"path": path}}, "node-1"))
comes("a volume whose restore was interrupted is refused", lambda: s.told("half", "FailedMount", f"delete {path}.restoring"))
os.remove(path + ".restoring")
check(s.run("half", "cat /v/rows") == "half", "until that is accepted")

link, target = s.dir + "/app.db", s.dir + "/disk/app.db"
os.symlink(target, link)
s.pod("link", {"hostPath": {"path": link, "type": "FileOrCreate"}})
until("the pod waits for the link's disk", lambda: s.told("link", "FailedMount", link))
check(os.path.islink(link), "FileOrCreate does not replace a link whose target is missing")
os.mkdir(os.path.dirname(target))
s.run("link", "echo row >/v")
with open(target) as created:
    check(created.read() == "row\n", "it creates the target")
done()
