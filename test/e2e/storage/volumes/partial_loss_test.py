#!/usr/bin/env python3
"""Some volumes of a namespace are lost while others are intact (docs/workloads/storage.md)."""
import os

from disks import CLAIMS, PODS, VOLUMES, Machine, claim_spec, of_claim
from lib import SKERRY, check, done, sh, skip

s = Machine()
FILE = s.dir + "/backup.tar.gz"


def condition(claim):
    return next((c for c in s.must("GET", CLAIMS + claim)["status"].get("conditions", []) if c["type"] == "DataUnavailable"), {})


def volume(claim):
    return s.must("GET", VOLUMES + s.must("GET", CLAIMS + claim)["spec"]["volumeName"])


def backup(*words):
    ended = sh(SKERRY, "backup", *words, "--config", "/dev/null", "--kubeconfig", s.kubeconfig, check=False)
    return ended.returncode == 0, ended.stdout + ended.stderr


NAMES = ["a-lost", "b-moved", "c-idle", "d-used"]
for name in NAMES:
    s.claim(name, "16Mi")
    s.pod(name, of_claim(name))
for name in NAMES:
    s.run(name, "echo old >/v/rows; sync /v/rows /v")
path = {name: volume(name)["spec"]["local"]["path"] for name in NAMES}
if not os.path.exists(path["a-lost"] + ".img"):
    skip("volumes are not disk files on this machine")
check(backup("create", "default", FILE, "--freeze=false")[0], "a backup is taken")
for name in "c-idle", "d-used":
    s.run(name, "echo new >/v/rows; sync /v/rows")
s.delete(PODS + "c-idle")

print("two volumes are lost in a power cut")
link = os.readlink(path["b-moved"])
s.stop()
sh(SKERRY, "killall", *s.own)
for name in "a-lost", "b-moved":
    os.remove(path[name] + ".img")
if not os.path.islink(path["b-moved"]):
    os.symlink(link, path["b-moved"])
s.start()
s.until("their claims say so", lambda: all(condition(name).get("reason") == "DataLost" for name in ("a-lost", "b-moved")))

os.mkdir(s.dir + "/copy")
with open(s.dir + "/copy/rows", "w") as file:
    file.write("moved\n")
sh("mv", s.dir + "/copy", path["b-moved"])
check(os.listdir(path["b-moved"]) == ["rows"], "a directory can be renamed to the volume's path")
s.kubectl("annotate", "pvc", "b-moved", "checked=again")
s.until("which ends the wait", lambda: not condition("b-moved"))

restored, output = backup("restore", FILE)
check(not restored and "--keep-intact" in output, "a plain restore refuses, and names the flag: " + output)
restored, output = backup("restore", FILE, "--keep-intact")
check(restored and "claims b-moved, c-idle, d-used" in output, "with it, the restore names what it skipped: " + output)
check([s.run(name, "cat /v/rows") for name in NAMES] == ["old", "moved", "new", "new"], "only the lost volume has the backup's files")
check("restored-from" not in str(s.must("GET", CLAIMS + "c-idle")["metadata"]["annotations"]), "a skipped claim does not count as restored")

print("a claim is created again beside its old data")
s.patch(VOLUMES + volume("c-idle")["metadata"]["name"], {"spec": {"persistentVolumeReclaimPolicy": "Retain"}})
s.delete(PODS + "c-idle", CLAIMS + "c-idle")
s.claim("c-idle", "16Mi")
s.pod("c-idle", of_claim("c-idle"))
s.until("a Warning names the old volume", lambda: s.told("c-idle", "EarlierVolumeExists", path["c-idle"] + "."))
check(not s.told("d-used", "EarlierVolumeExists"), "a first claim gets none")

print("a volume's node leaves the cluster")
NODE = {"metadata": {"name": "till"}}
s.must("POST", "/api/v1/nodes", NODE)
s.must("POST", VOLUMES[:-1], {"metadata": {"name": "pvc-1", "annotations": {"skerry.io/local-path-node": "till"}}, "spec": {
    "accessModes": ["ReadWriteOnce"], "storageClassName": "local-path", "capacity": {"storage": "16Mi"}, "local": {"path": "/storage/pvc-1_default_away"},
    "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": ["till"]}]}]}}}})
s.must("POST", CLAIMS[:-1], {"metadata": {"name": "away"}, "spec": claim_spec("16Mi", volumeName="pvc-1")})
s.until("the claim is bound", lambda: s.must("GET", CLAIMS + "away")["status"]["phase"] == "Bound")
s.must("DELETE", "/api/v1/nodes/till")
s.until("the claim names the node", lambda: "on node till" in condition("away").get("message", ""))
s.must("POST", "/api/v1/nodes", NODE)
s.until("until it has joined again", lambda: not condition("away"))
done()
