#!/usr/bin/env python3
"""A restore keeps the data that it replaces, and only a user with the necessary rights can swap a volume."""
import os
import re
import shlex
from pathlib import Path

from e2e.storage.volumes.disks import CLAIMS, PODS, VOLUMES, Machine, claim_spec, comes, of_claim, until
from lib import MERGE, SKERRY, check, done, sh, skip, synchronous, temp_dir

SCHEDULES = "/apis/skerry.io/v1/namespaces/default/backupschedules"
NIGHTLY = SCHEDULES + "/nightly"
FLAGS = ["--backup-dir", temp_dir(), "--s3-passphrase", "sesame"]
NAMES = "local", "mirrored"
synchronous.require_kernel()
s = Machine(*FLAGS)


def status():
    return s.must("GET", NIGHTLY).get("status", {})


def volume(claim="local"):
    return s.must("GET", VOLUMES + s.must("GET", CLAIMS + claim)["spec"]["volumeName"])


def rows(then):
    """Reads each volume in a pod, and then overwrites it."""
    for name in NAMES:
        if s.gone(PODS + name):
            s.pod(name, of_claim(name), terminationGracePeriodSeconds=1)
    return {s.run(name, f"cat /v/rows; echo {then} >/v/rows; sync -f /v") for name in NAMES}


def rows_in(image):
    return sh("debugfs", "-R", "cat /rows", image).stdout.strip()


def request(value):
    s.patch(NIGHTLY, {"metadata": {"annotations": {"skerry.io/restore": value}}})


def restore(value):
    request(value)
    s.until("the schedule has handled " + value, lambda: status().get("handledRestore") == value)


def command(*flags):
    ended = sh(SKERRY, "backup", "restore", monday, "--keep-intact", *flags, "--config", "/dev/null", *s.own, "--kubeconfig", s.kubeconfig, *FLAGS, check=False)
    return ended.stdout + ended.stderr


def refusal(value, text):
    request(value)
    return until("the schedule says: " + text, lambda: text in (message := status().get("message", "")) and message)


s.claim("local", "16Mi")
s.must("POST", synchronous.CLAIMS, synchronous.claim("mirrored", size="16Mi"))
rows("monday")
old = volume()
path = old["spec"]["local"]["path"]
if not os.path.exists(path + ".img"):
    skip("volumes are not disk files on this machine")
until("schedules are served", lambda: s.admin("GET", SCHEDULES)[0] == 200)
s.must("POST", SCHEDULES, {"apiVersion": "skerry.io/v1", "kind": "BackupSchedule", "metadata": {"name": "nightly"}, "spec": {"schedule": "@every 24h", "suspend": True}})
until("it is idle", lambda: status().get("state") == "Suspended")
s.patch(NIGHTLY + "/status", {"status": {"lastScheduleTime": "2020-01-01T00:00:00Z"}})
s.patch(NIGHTLY, {"spec": {"suspend": False}})
monday, = until("a backup is made", lambda: status().get("backups"))
for name in NAMES:
    s.run(name, "echo tuesday >/v/rows; sync -f /v")

print("a volume that no pod uses disappears")
s.delete(PODS + "local")
os.rename(path + ".img", s.dir + "/away")
s.kubectl("label", "nodes", "--all", "check=now")  # A change of its Node saves the minute until the next check.
comes("its claim reports that", lambda: "VolumeMissing" in str(s.must("GET", CLAIMS + "local")["status"]))
check("its data is gone" in sh(SKERRY, "status", "--timeout", "30s", *s.own, check=False).stdout, "and so does skerry status")
os.rename(s.dir + "/away", path + ".img")
s.kubectl("label", "nodes", "--all", "check-")
comes("until it is put back", lambda: "VolumeMissing" not in str(s.must("GET", CLAIMS + "local")["status"]))

print("a volume has a feature that an earlier release allowed")
has_feature = sh("tune2fs", "-O", "orphan_file", path + ".img", check=False).returncode == 0  # It needs e2fsprogs 1.47.
s.pod("local", of_claim("local"))
check(s.run("local", "cat /v/rows") == "tuesday", "it keeps its data")
if has_feature:
    check("orphan_file" in sh("dumpe2fs", "-h", path + ".img").stdout, "and the feature, because a sole copy is not rewritten")

print("data returns while its claim says that it is lost")
s.delete(PODS + "local")
os.rename(path + ".img", s.dir + "/away")
s.pod("local", of_claim("local"))
until("the loss is reported", lambda: "DataLost" in str(s.must("GET", CLAIMS + "local")["status"]))
s.delete(PODS + "local")
Path(path + ".restoring").touch()  # An interrupted restore leaves this.
os.rename(s.dir + "/away", path + ".img")
said = command()
check(" 0 volumes" in said and rows_in(path + ".img") == "tuesday", "the command does not take it for half restored: " + said)
until("the restored pod waits", lambda: "VolumeDataUnavailable" in str(s.must("GET", PODS + "local")["status"]))
until("its claim says why", lambda: "RestoreIncomplete" in (claim := str(s.must("GET", CLAIMS + "local"))) and "skerry.io/restoring-" not in claim)
s.kubectl(*shlex.split(re.search("put its data back, run `kubectl (.*)`", command())[1]))
check(s.run("local", "cat /v/rows") == "tuesday", "a second run prints the command that releases the data")

s.patch(VOLUMES + old["metadata"]["name"], {"spec": {"persistentVolumeReclaimPolicy": "Retain"}})
images = path + ".img", f"{s.dir}/data/storage/synchronous/{volume('mirrored')['metadata']['name']}/data.img"
restore(monday)
check(rows("wednesday") == {"monday"}, "a schedule restores both classes")
check(set(map(rows_in, images)) == {"tuesday"}, "and keeps the old volumes")
check([volume(name)["spec"]["persistentVolumeReclaimPolicy"] for name in NAMES] == ["Retain", "Delete"], "the new ones have their policies")

print("a restore fails after it has stopped the pods")
restore("none")
s.kubectl("create", "quota", "pods", "--hard=pods=0")
s.delete(*(PODS + name for name in NAMES))
for name in NAMES:  # The marks of an interrupted attempt.
    s.kubectl("annotate", "pvc", name, "skerry.io/restoring=1/" + volume(name)["metadata"]["name"])
request(monday)
until("it fails", lambda: "cannot create the helper pod" in status().get("message", ""))
check(s.must("GET", NIGHTLY)["metadata"]["annotations"]["skerry.io/restore"] == monday + ":swap", "the last release would not take the request over")
check("restore=none" in refusal(monday + ":overwrite", "cannot be overwritten"), "an overwrite names the request that must come first")
s.kubectl("annotate", "--overwrite", "pvc", "mirrored", "skerry.io/restoring=1/former")
refusal("none", "cannot be given up")
check("must finish first" in command(), "nothing releases one volume after the other has been swapped")
s.kubectl("annotate", "--overwrite", "pvc", "mirrored", "skerry.io/restoring=1/" + volume("mirrored")["metadata"]["name"])
until("it is given up", lambda: status()["state"] == "Scheduled")
s.kubectl("delete", "quota", "pods")
check(rows("thursday") == {"wednesday"}, "the pods get their data back")

print("there is no room for two")
s.kubectl("create", "quota", "storage", "--hard=requests.storage=80Mi")
request(monday)
remedy = until("retained volumes count against the quota", lambda: re.search(r"retained.*restore=(\S+)", status().get("message", "")))[1]
check(s.run("local", "cat /v/rows") == "thursday", "the pods keep running")
before = volume()["metadata"]["name"]
s.delete(*(PODS + name for name in NAMES))
for name in NAMES:
    s.pod(name, of_claim(name), script="trap 'echo last >/v/rows; exit' TERM; touch /v/begun; sleep 9999 & wait", terminationGracePeriodSeconds=0)
    until("the pod runs", lambda name=name: s.run(name, "ls /v/begun") == "/v/begun")
restore(remedy)
check(rows("friday") == {"monday"} and volume()["metadata"]["name"] == before, "the printed request overwrites the volumes")
restore(max(name for name in status()["backups"] if name.endswith("_replaced")) + ":overwrite")
check((found := rows("friday")) == {"last"}, f"after it has saved what the pods wrote as they stopped: {found}")
for event in s.must("GET", "/api/v1/namespaces/default/events")["items"]:
    for printed in re.findall("`kubectl (patch pv .*)`", event["message"]):
        s.kubectl(*shlex.split(printed))
comes("the printed commands delete the old volumes", lambda: not any(map(os.path.exists, images)))

print("a volume disappears before the last backup of another")
s.kubectl("delete", "quota", "storage")
s.claim("later", "16Mi")
s.pod("later", of_claim("later"), terminationGracePeriodSeconds=1)
s.run("later", "echo kept >/v/rows; sync -f /v")
s.delete(*(PODS + name for name in (*NAMES, "later")))
for name in NAMES:  # The marks of an attempt that has made its first backup.
    s.kubectl("annotate", "pvc", name, "skerry.io/restoring=1:overwrite:saving/" + volume(name)["metadata"]["name"])
image = volume("later")["spec"]["local"]["path"] + ".img"
os.remove(image)
restore(monday + ":overwrite")
check(not os.path.exists(image) and "VolumeMissing" in str(s.must("GET", CLAIMS + "later")["status"]), "it is reported, and is not created empty")
check(rows("friday") == {"monday"}, "the others are restored")

print("a replicated volume returns after an interrupted restore")
s.kubectl("annotate", "pv", before, "skerry.io/replicated=true")
s.kubectl("annotate", "nodes", "--all", "skerry.io/swap=1")  # As `skerry replace enable` does, which needs a second node.
s.delete(PODS + "local")
image = volume()["spec"]["local"]["path"] + ".img"
os.rename(image, s.dir + "/away")
s.kubectl("label", "nodes", "--all", "check=now")
until("the loss is reported", lambda: "PeerCopyPossible" in str(s.must("GET", CLAIMS + "local")["status"]))
s.kubectl("annotate", "pvc", "local", "skerry.io/restoring=1/" + before)
os.rename(s.dir + "/away", image)
check("has recovered, and is unchanged" in (said := command()), "the command finds it: " + said)
s.kubectl("label", "nodes", "--all", "check-")
check(rows("friday") == {"friday"} and volume()["metadata"]["name"] == before, "and pods get its data")

print("a replicated volume is lost, and no pod has noticed")
s.delete(PODS + "local")
os.remove(image)
said = command()
check(" 1 volumes in" in said and s.run("local", "cat /v/rows") == "monday", "the command restores it: " + said)
check(before + " is retained" in said and s.must("GET", VOLUMES + before)["spec"]["persistentVolumeReclaimPolicy"] == "Retain" and not os.path.exists(image),
      "into a fresh volume, while the lost one is retained and is not created again")

print("a class is missing")
s.kubectl("delete", "storageclass", "synchronous")
refusal(monday, "needs the StorageClass synchronous")
check(s.run("mirrored", "cat /v/rows") == "friday", "the pods keep running")
check("needs the StorageClass synchronous" in command("-n", "copy"), "the command names it too")

print("a user who may only write claims")
token = s.account_token()
s.kubectl("create", "role", "claims", "--verb=get,create,patch", "--resource=persistentvolumeclaims")
s.kubectl("create", "rolebinding", "claims", "--role=claims", "--serviceaccount=default:default")
until("the role applies", lambda: s.call("GET", CLAIMS + "local", token=token)[0] == 200)
staging = {"metadata": {"name": "staging", "annotations": {"skerry.io/staging-for": "local"}}, "spec": claim_spec("1Mi")}
code, answer = s.call("POST", CLAIMS[:-1], staging, token=token)
check(code == 403 and "delete pods" in answer["message"], "cannot start a swap")
s.must("POST", CLAIMS[:-1], {"metadata": {"name": "lost", "annotations": {"pv.kubernetes.io/bind-completed": "yes", "skerry.io/restoring": "1"}},
                             "spec": claim_spec("1Mi", volumeName="missing")})
until("a claim is lost", lambda: s.must("GET", CLAIMS + "lost")["status"]["phase"] == "Lost")
code, answer = s.call("PATCH", CLAIMS + "lost", {"spec": {"volumeName": before}}, token=token, headers=MERGE)
check(code == 403 and "update persistentvolumes" in answer["message"], "and cannot point it at another volume")
done()
