#!/usr/bin/env python3
"""A volume that had data is never replaced by an empty one, however the data was lost (docs/workloads/storage.md)."""
import glob
import os
import re
import shlex
import shutil

from disks import CLAIMS, CLASSES, PODS, VOLUMES, Machine, of_claim
from lib import SKERRY, check, done, sh, skip

TRACKED, CREATED, WITH_FILES = ("skerry.io/volume-" + state for state in ("tracked", "created", "written"))
s = Machine()


def condition(claim, kind="DataUnavailable"):
    return next((c for c in s.must("GET", CLAIMS + claim)["status"].get("conditions", []) if c["type"] == kind), {})


def volume(claim):
    return s.must("GET", VOLUMES + s.must("GET", CLAIMS + claim)["spec"]["volumeName"])


def waits(name):
    """Whether the pod and the claim of that name both give the same cause and remedies."""
    message = condition(name).get("message", "")
    waiting = [c["state"].get("waiting", {}) for c in s.must("GET", PODS + name)["status"].get("containerStatuses", [])]
    return "backup restore" in message and any(w.get("reason") == "VolumeDataUnavailable" and message in w["message"] for w in waiting)


def accept_loss(claim):
    """Runs the command that the claim's message names."""
    s.kubectl(*shlex.split(re.search("`kubectl (.*?)`", condition(claim)["message"])[1]))


def backup(*words):
    ended = sh(SKERRY, "backup", *words, "--config", "/dev/null", "--kubeconfig", s.kubeconfig, check=False)
    return ended.returncode == 0, ended.stdout + ended.stderr


def power_off():
    s.stop()
    sh(SKERRY, "killall", *s.own)


s.must("POST", CLASSES[:-1], {"metadata": {"name": "replicated"}, "provisioner": "rancher.io/local-path", "volumeBindingMode": "WaitForFirstConsumer",
                              "parameters": {"skerry.io/replicated": "true"}})
WRITTEN = ["deleted", "recreated", "emptied", "directory", "queue"]
for name in [*WRITTEN, "unused"]:
    s.claim(name, "16Mi", storageClassName="replicated" if name == "deleted" else "local-path")
    s.pod(name, of_claim(name))
for name in WRITTEN:
    s.run(name, "echo row >/v/rows; sync /v/rows /v")
s.run("unused", "true")
s.until("the PersistentVolumes record that they have files", lambda: all(WITH_FILES in volume(name)["metadata"]["annotations"] for name in WRITTEN))
s.until("and the claims keep no condition for it", lambda: not any(condition(name, "Initialized") for name in WRITTEN))
s.until("a replicated claim without node backups reports that it has no copy", lambda: condition("deleted", "NotReplicated").get("reason") == "NotEnabled")
check(not condition("emptied", "NotReplicated"), "a claim of local-path does not")
path = {name: volume(name)["spec"]["local"]["path"] for name in [*WRITTEN, "unused"]}
if not os.path.exists(path["deleted"] + ".img"):
    skip("volumes are not disk files on this machine")

print("the data is lost while the node is off")
s.run("queue", "rm /v/rows")
power_off()
os.rename(path["deleted"] + ".img", s.dir + "/deleted.img")
for name in "recreated", "directory":
    os.remove(path[name] + ".img")
    os.remove(path[name])
    os.mkdir(path[name])
with open(path["directory"] + "/rows", "w") as file:
    file.write("moved\n")
os.mkdir(s.dir + "/mnt")
sh("mount", "-o", "loop", path["emptied"] + ".img", s.dir + "/mnt")
os.remove(s.dir + "/mnt/rows")
sh("umount", s.dir + "/mnt")
s.start()
for name in "deleted", "recreated", "emptied":
    s.until(f"the pod of a volume that was {name} waits, and it and its claim say why", lambda: waits(name))
check(["skerry replace status" in condition(name)["message"] for name in ("deleted", "emptied")] == [True, False], "a replicated claim points to its copies")
check(s.run("queue", "ls -A /v") == s.run("unused", "ls -A /v") == "", "pods start on volumes that they emptied or never wrote to")
check(s.run("directory", "cat /v/rows") == "moved", "a directory with files may take the place of a disk file")
saved, output = backup("create", "default", s.dir + "/empty.tar.gz", "--freeze=false")
check(not saved and "its data is gone" in output, "no backup takes a lost volume for an empty one: " + output)

print("the remedies")
os.rename(s.dir + "/deleted.img", path["deleted"] + ".img")
s.kubectl("annotate", "pvc", "deleted", "checked=again")  # A change of the claim ends the back-off.
check(s.run("deleted", "cat /v/rows") == "row", "the pod starts when its data is back")
for name in "recreated", "emptied":
    accept_loss(name)
    check(s.run(name, "ls -A /v; echo second >/v/rows; sync /v/rows /v") == "", "a pod starts on an empty volume when the loss is accepted")
s.until("the conditions are removed", lambda: not any(condition(name) for name in WRITTEN))
check(backup("create", "default", s.dir + "/backup.tar.gz", "--freeze=false")[0], "a backup is taken")

print("the data is lost under a running pod")
shutil.rmtree(path["directory"])
os.mkdir(path["directory"])
s.kubectl("annotate", "pvc", "directory", "checked=again")
s.until("the claim reports it", lambda: "while pods had it" in condition("directory").get("message", ""))
s.delete(PODS + "directory")
s.pod("directory", of_claim("directory"))
s.until("the next pod waits", lambda: waits("directory"))

print("the server is restored on a blank disk")
old = volume("unused")["metadata"]["name"]
s.patch(VOLUMES + old, {"metadata": {"annotations": {TRACKED: None, CREATED: None}}})
s.until("a volume of an older version counts as created", lambda: CREATED in volume("unused")["metadata"]["annotations"])
sh(SKERRY, "snapshot", "save", "evening", *s.own)
shutil.copy(glob.glob(s.dir + "/data/server/snapshots/evening*")[0], s.dir + "/evening")
power_off()
shutil.rmtree(s.dir + "/data")
sh(SKERRY, "snapshot", "restore", s.dir + "/evening", *s.own)
s.start()
s.until("all pods wait, also those for which an earlier loss was accepted", lambda: all(map(waits, path)))
check(not glob.glob(s.dir + "/data/storage/*"), "no volume was created")
restored, output = backup("restore", s.dir + "/backup.tar.gz")
check(restored, "a backup is restored under the waiting pods: " + output)
check([s.run(name, "cat /v/* 2>/dev/null") for name in path] == ["row", "second", "second", "moved", "", ""], "they start with their data")
s.until("and no claim is unavailable", lambda: not any(map(condition, path)))
done()
