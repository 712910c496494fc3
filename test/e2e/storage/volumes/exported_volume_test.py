#!/usr/bin/env python3
"""A PersistentVolume and its claim are exported, the datastore is rolled back, and the export is applied."""
import json
from pathlib import Path

from e2e.storage.volumes.disks import CLAIMS, PODS, VOLUMES, Machine, of_claim, until
from lib import MERGE, SKERRY, check, done, sh

s = Machine()


def snapshot(*words):
    sh(SKERRY, "snapshot", *words, *s.own, "--config", "/dev/null")


def exported(path):
    value = s.must("GET", path)
    for field in "uid", "resourceVersion", "managedFields":
        value["metadata"].pop(field, None)
    return value


snapshot("save", "empty")
s.claim("db", "16Mi")
s.pod("first", of_claim("db"))
s.run("first", "echo sold >/v/order; sync -f /v")
claim = exported(CLAIMS + "db")
path = VOLUMES + claim["spec"]["volumeName"]
volume = exported(path)
s.delete(PODS + "first")
s.stop()
snapshot("restore", "empty")
s.start()

s.must("POST", VOLUMES[:-1], volume)
check("claimRef.uid is ignored" in s.last_headers.get("Warning", ""), "the outdated UID gives a warning")
until("the volume waits for its claim", lambda: s.must("GET", path)["status"]["phase"] == "Available")
uid = s.must("POST", CLAIMS[:-1], claim)["metadata"]["uid"]
s.pod("second", of_claim("db"))
check(s.run("second", "cat /v/order") == "sold", "the claim gets its data back")

code, patched = s.admin("PATCH", path, {"spec": volume["spec"]}, headers=MERGE)
check(code == 200 and patched["spec"]["claimRef"]["uid"] == uid, "applying the export again does not release the volume")


def set_policy(policy):
    s.patch(path, {"spec": {"persistentVolumeReclaimPolicy": policy}})


def apply(value, *flags):
    (file := Path(s.dir, "export.json")).write_text(json.dumps(value))
    s.kubectl("apply", "-f", str(file), *flags)
    return s.must("GET", VOLUMES + value["metadata"]["name"])


bound = exported(path)
set_policy("Retain")
s.delete(PODS + "second", CLAIMS + "db")
until("the volume is released", lambda: s.must("GET", path)["status"]["phase"] == "Released")
for flags in (), ("--server-side", "--force-conflicts"):
    check(apply(bound, *flags)["spec"]["persistentVolumeReclaimPolicy"] == "Retain", f"an export from before the release does not delete it {flags}")
    released = exported(path)
    s.delete(path)
    check(apply(released, *flags)["spec"]["claimRef"].get("uid") == uid, "the export of a released volume is not reserved for the next claim")
    until("it is released again", lambda: s.must("GET", path)["status"]["phase"] == "Released")
s.patch(path, {"spec": {"claimRef": None}})
s.must("POST", CLAIMS[:-1], claim)
until("it is bound again", lambda: s.must("GET", path)["status"]["phase"] == "Bound")
set_policy("Delete")
s.delete(CLAIMS + "db")
until("the volume goes with its claim", lambda: s.gone(path))
done()
