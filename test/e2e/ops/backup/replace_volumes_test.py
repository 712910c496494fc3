#!/usr/bin/env python3
"""`skerry backup restore --replace-volumes` retains working volumes, and a datastore snapshot repeats no restore that overwrites them."""
import re

from e2e.storage.volumes.disks import CLAIMS, PODS, VOLUMES, Machine, of_claim, until
from lib import SKERRY, check, done, sh, synchronous, temp_dir

SCHEDULES = "/apis/skerry.io/v1/namespaces/default/backupschedules"
NIGHTLY = SCHEDULES + "/nightly"
FLAGS = ["--backup-dir", temp_dir(), "--s3-passphrase", "sesame"]
NAMES = "local", "mirrored"
synchronous.require_kernel()
s = Machine(*FLAGS)


def status():
    return s.must("GET", NIGHTLY).get("status", {})


def volumes():
    return [s.must("GET", CLAIMS + name)["spec"]["volumeName"] for name in NAMES]


def rows_in(names):
    local, mirrored = names
    images = s.must("GET", VOLUMES + local)["spec"]["local"]["path"] + ".img", f"{s.dir}/data/storage/synchronous/{mirrored}/data.img"
    return {sh("debugfs", "-R", "cat /rows", image).stdout.strip() for image in images}


def start_pods():
    for name in NAMES:
        s.pod(name, of_claim(name), terminationGracePeriodSeconds=1)


def stop_pods():
    s.delete(*(PODS + name for name in NAMES))


def rows(then):
    start_pods()
    found = {s.run(name, f"cat /v/rows; echo {then} >/v/rows; sync -f /v") for name in NAMES}
    stop_pods()
    return found


def restore(*flags):
    ended = sh(SKERRY, "backup", "restore", monday, *flags, "--config", "/dev/null", *s.own, "--kubeconfig", s.kubeconfig, *FLAGS, check=False)
    return ended.returncode == 0, ended.stdout + ended.stderr


def request(value):
    s.patch(NIGHTLY, {"metadata": {"annotations": {"skerry.io/restore": value}}})


def mark(value):
    s.kubectl("annotate", "--overwrite", "pvc", *NAMES, "skerry.io/restoring=" + value)


def return_to_snapshot():
    s.stop()
    sh(SKERRY, "snapshot", "restore", "busy", "--config", "/dev/null", *s.own)
    s.start()
    s.kubectl("delete", "quota", "pods")
    s.until("the schedule of the restored datastore is idle", lambda: status()["state"] == "Scheduled")


s.claim("local", "16Mi")
s.must("POST", synchronous.CLAIMS, synchronous.claim("mirrored", size="16Mi"))
rows("monday")
until("schedules are served", lambda: s.admin("GET", SCHEDULES)[0] == 200)
s.must("POST", SCHEDULES, {"apiVersion": "skerry.io/v1", "kind": "BackupSchedule", "metadata": {"name": "nightly"}, "spec": {"schedule": "@every 24h", "suspend": True}})
until("it is idle", lambda: status().get("state") == "Suspended")
s.patch(NIGHTLY + "/status", {"status": {"lastScheduleTime": "2020-01-01T00:00:00Z"}})
s.patch(NIGHTLY, {"spec": {"suspend": False}})
monday, = until("a backup is made", lambda: status().get("backups"))
rows("tuesday")

print("the command replaces volumes that work")
old = volumes()
restored, said = restore()
check(not restored and "add --replace-volumes" in said, "a plain restore refuses, and names the flag: " + said)
check("cannot be used together" in restore("--replace-volumes", "--keep-intact")[1], "it excludes --keep-intact")
start_pods()
restored, said = restore("--replace-volumes")
check(not restored and "scale its workload to zero" in said and volumes() == old, "it waits until no pod uses them: " + said)
stop_pods()
s.kubectl("create", "quota", "storage", "--hard=requests.storage=48Mi")
restored, said = restore("--replace-volumes")
check(not restored and "fresh volumes do not fit, because the quota storage" in said and volumes() == old, "it checks the capacity first: " + said)
s.kubectl("delete", "quota", "storage")
for day, following in ("tuesday", "wednesday"), ("wednesday", "thursday"):
    old = volumes()
    if day == "wednesday":
        mark("interrupted")
    restored, said = restore("--replace-volumes")
    check(restored and rows(following) == {"monday"}, f"the data of {day} gives way to the backup: {said}")
    check(rows_in(old) == {day} and {s.must("GET", VOLUMES + name)["spec"]["persistentVolumeReclaimPolicy"] for name in old} == {"Retain"}, "and is retained")

print("a datastore snapshot is taken while a schedule overwrites the volumes")
s.kubectl("create", "quota", "pods", "--hard=pods=0")
mark("earlier")
request(monday + ":overwrite")
until("the restore is held up", lambda: "cannot create the helper pod" in status().get("message", ""))
mark(s.must("GET", CLAIMS + "local")["metadata"]["annotations"]["skerry.io/restoring"].split(":")[0])  # As after its last backup.
sh(SKERRY, "snapshot", "save", "busy", "--config", "/dev/null", *s.own)
s.kubectl("delete", "quota", "pods")
s.until("the restore ends", lambda: status().get("handledRestore") == monday + ":overwrite")
check(rows("friday") == {"monday"}, "and pods write to the volumes")
return_to_snapshot()
s.until("an event says that it is cancelled", lambda: s.told("nightly", "BackupWarning", "overwrite the volumes is cancelled"))
request("none")
s.until("it can be given up", lambda: status().get("handledRestore") == "none")
restored, said = restore("--keep-intact")
check(restored and rows("saturday") == {"friday"}, "it is not repeated, and --keep-intact releases the data: " + said)

return_to_snapshot()
old = volumes()
s.kubectl("create", "quota", "storage", "--hard=requests.storage=32Mi")
request(monday)
s.until("an offer to overwrite names what it would lose", lambda: re.search("lose what is in local, mirrored, .*:overwrite", status().get("message", "")))
s.kubectl("delete", "quota", "storage")
s.until("with enough quota, the request is carried out", lambda: status().get("handledRestore") == monday)
check(rows("sunday") == {"monday"} and rows_in(old) == {"saturday"}, "and retains the newer data")
done()
