#!/usr/bin/env python3
"""The node's disk fills up or becomes read-only under a volume, or a directory disappears."""
import fcntl
import os
import re
import shlex
import time
from pathlib import Path

from e2e.storage.volumes.disks import CLAIMS, PODS, VOLUMES, Machine, comes, of_claim, until
from lib import SKERRY, check, done, own_mounts, poll, sh, temp_dir

own_mounts()
disk = temp_dir()
sh("mount", "-t", "tmpfs", "-o", "size=64m", "disk", disk)
s = Machine("--default-local-storage-path", disk)


def fault(claim):
    s.patch(CLAIMS + claim, {"metadata": {"annotations": {"polled": str(int(time.time()))}}})  # The node then checks at once.
    return next((c["message"] for c in s.must("GET", CLAIMS + claim)["status"].get("conditions", []) if c["type"] == "FileSystemFailed"), "")


def run_remedy(message):
    s.kubectl(*shlex.split(re.search("`kubectl (.*?)`", message)[1]))


def fill_disk():
    sh("dd", "if=/dev/zero", f"of={disk}/filler", "bs=1M", check=False)


s.claim("db", "32Mi")
s.pod("db", of_claim("db"), mount={"subPath": "data"})
s.run("db", "echo sold >/v/order; echo spare >/v/spare; sync -f /v")
path = s.must("GET", CLAIMS + "db")["metadata"]["annotations"]["skerry.io/data"].split(":")[1]
fill_disk()
s.run("db", "for i in 1 2 3; do mkdir /v/$i; sync -f /v; done")
comes("a full disk fails the file system", lambda: "free space" in fault("db"))
check("claim db: its file system" in sh(SKERRY, "status", "--timeout", "30s", *s.own, check=False).stdout, "skerry status says so")
check(s.must("GET", PODS + "db")["status"]["containerStatuses"][0]["restartCount"] == 0, "the pod stays while the disk is full")
os.remove(disk + "/filler")
comes("with free space, it recovers by itself", lambda: s.run("db", "echo >/v/log && sync /v/log && cat /v/order") == "sold")
comes("and the condition ends", lambda: not fault("db"))

print("Skerry restarts during that fault")
fill_disk()
s.run("db", "for i in $(seq 4 30); do mkdir /v/$i && sync -f /v; done")
comes("the file system fails again", lambda: "free space" in fault("db"))
s.stop()
os.remove(disk + "/filler")
s.start()
comes("it recovers as well", lambda: not fault("db") and s.run("db", "echo >/v/log && sync /v/log && cat /v/order") == "sold")

print("a repair has no room for its copy")
s.delete(PODS + "db")
for command in "unlink /data/spare", "set_super_value state 2":
    sh("debugfs", "-w", "-R", command, path + ".img")
fill_disk()
os.truncate(disk + "/filler", os.path.getsize(disk + "/filler") - (2 << 20))
s.pod("db", of_claim("db"))
run_remedy(until("it cannot be mounted", lambda: fault("db")))
run_remedy(until("the repair waits", lambda: s.must("GET", "/api/v1/events?fieldSelector=reason=RepairPostponed")["items"])[0]["message"])
check(s.run("db", "cat /v/lost+found/*") == "spare" and not os.listdir(disk + "/before-repair"), "the printed command repairs it without one")

print("the image is locked, as by a node backup")
s.delete(PODS + "db")
with open(path + ".img") as image:
    fcntl.flock(image, fcntl.LOCK_EX)
    s.pod("db", of_claim("db"))
    check(not poll(s.mounted, 2), "the node leaves it alone")
check(s.run("db", "cat /v/lost+found/*") == "spare", "until the lock is free")

s.patch(CLAIMS + "db", {"spec": {"resources": {"requests": {"storage": "40Mi"}}}})
if until("an answer", lambda: (s.told("db", "FileSystemResizeFailed") and "offline") or s.told("db", "FileSystemResizeSuccessful")) == "offline":
    s.delete(PODS + "db")
    s.pod("db", of_claim("db"))
    run_remedy(until("a resize has no room for its copy", lambda: re.search("To do without a copy.*", s.kubectl("get", "events")))[0])
    s.delete(PODS + "db")
    s.pod("db", of_claim("db"))
    comes("the printed command resizes it without one", lambda: s.told("db", "FileSystemResizeSuccessful"))

print("directories")
s.delete(PODS + "db")
os.remove(path + ".img")
manual = disk + "/manual"
for directory in path, manual:
    os.mkdir(directory)
    Path(directory, "order").touch()
provisioned = s.must("GET", VOLUMES[:-1])["items"][0]["spec"]
s.must("POST", VOLUMES[:-1], {"metadata": {"name": "manual"}, "spec": {
    "local": {"path": manual}, **{key: provisioned[key] for key in ("capacity", "accessModes", "nodeAffinity")}}})
s.claim("manual", "32Mi", volumeName="manual", storageClassName="")
for name in "db", "manual":
    s.pod(name, of_claim(name))
    s.run(name, "true")
sh("mount", "-o", "remount,ro", disk)
comes("a read-only disk is reported", lambda: "read-only" in fault("db") and "read-only" in fault("manual"))
sh("mount", "-o", "remount,rw", disk)
comes("until it is repaired", lambda: not fault("db") and not fault("manual"))
os.rename(manual, disk + "/away")
comes("a missing directory is reported", lambda: "does not exist" in fault("manual"))
os.rename(disk + "/away", manual)
comes("until it is back", lambda: not fault("manual"))
sh("mount", "-t", "tmpfs", "other", manual)
comes("so is one that was replaced", lambda: "was replaced" in fault("manual"))
s.stop()
s.start()
s.patch(CLAIMS + "manual/status", {"status": {"conditions": None}})
comes("also after a restart", lambda: "was replaced" in fault("manual"))
s.pod("reader", of_claim("manual"), mount={"readOnly": True})
s.run("reader", "true")
s.delete(PODS + "manual")
comes("until its pods are replaced", lambda: not fault("manual"))
sh("umount", "--lazy", disk)
done()
