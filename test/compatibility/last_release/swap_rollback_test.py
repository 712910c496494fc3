#!/usr/bin/env python3
"""After a rollback at each step of a swap of volumes, the commands in the manual give the claim its data."""
import os
import shlex
from pathlib import Path

from e2e.storage.volumes.disks import AS_CONTROLLER, CLAIMS, PODS, VOLUMES, Machine, of_claim, until
from lib import MERGE, check, done, sh

MANUAL = (Path(__file__).parents[3] / "docs/install/upgrade.md").read_text()
COMMANDS = MANUAL.split("### Rolling back during a restore")[1].split("\n\n")[2]
STEPS = {"marked": "old", "released": "old", "renamed": "restored"}
s = Machine()


def filled(name, text):
    s.claim(name, "16Mi")
    s.pod(name, of_claim(name))
    s.run(name, f"echo {text} >/v/rows")
    s.delete(PODS + name)
    claim = s.must("GET", CLAIMS + name)
    return claim["metadata"]["uid"], claim["spec"]["volumeName"]


# The server takes these steps within milliseconds, so the test writes the objects itself.
for step in STEPS:
    uid, old = filled(step, "old")
    staging, fresh = filled("restore-" + uid, "restored")
    s.kubectl("annotate", "pvc", step, "skerry.io/restoring=1/" + old)
    if step != "marked":
        s.must("PATCH", VOLUMES + old, {"spec": {"persistentVolumeReclaimPolicy": "Retain", "claimRef": {"uid": staging}}}, headers=MERGE | AS_CONTROLLER)
        until("the claim is lost", lambda step=step: s.must("GET", CLAIMS + step)["status"]["phase"] == "Lost")
    if step == "renamed":
        s.patch(CLAIMS + step, {"spec": {"volumeName": fresh}})

s.stop()
s.argv[0] = os.environ["LAST"]
s.start()
for step, rows in STEPS.items():
    sh("sh", "-ec", f'kubectl() {{ command {shlex.join(s.command())} "$@"; }}; NS=default CLAIM={step}\n{COMMANDS}')
    s.pod(step, of_claim(step))
    check(s.run(step, "cat /v/rows") == rows, f"a claim that was {step} has the {rows} data")
s.until("the staging claims are gone", lambda: len(s.must("GET", CLAIMS[:-1])["items"]) == len(STEPS))
done()
