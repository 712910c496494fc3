#!/usr/bin/env python3
"""Backups and restores of claims that a user has bound to a volume, and of one that a finished pod has used."""
from pathlib import Path

from e2e.storage.volumes.disks import CLAIMS, PODS, VOLUMES, Machine, of_claim, until
from lib import SKERRY, check, done, sh, synchronous, temp_dir

FILE = temp_dir() + "/default.tar.gz"
SHARES = {"assets": "uploads", "data": "database"}  # Bound in the order of their names, they would change places.
synchronous.require_kernel()
s = Machine()


def backup(*argv):
    ended = sh(SKERRY, "backup", *argv, "--config", "/dev/null", *s.own, "--kubeconfig", s.kubeconfig, check=False)
    return ended.stdout + ended.stderr


def run(claim, script):
    s.pod(claim, of_claim(claim), terminationGracePeriodSeconds=1)
    output = s.run(claim, script)
    s.delete(PODS + claim)
    return output


def create_shares():
    for share in sorted(SHARES.values()):
        Path(s.dir, share).mkdir(exist_ok=True)
        Path(s.dir, share, "name").write_text(share)
        s.must("POST", VOLUMES[:-1], {"metadata": {"name": share}, "spec": {
            "storageClassName": "manual", "capacity": {"storage": "1Gi"}, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": f"{s.dir}/{share}"}}})


create_shares()
for claim, share in SHARES.items():
    s.claim(claim, "1Gi", storageClassName="manual", volumeName=share)
    run(claim, "true")
s.must("POST", synchronous.CLAIMS, synchronous.claim("first", size="16Mi"))
run("first", "echo sold >/v/rows")
retained = s.must("GET", CLAIMS + "first")["spec"]["volumeName"]
s.patch(VOLUMES + retained, {"spec": {"persistentVolumeReclaimPolicy": "Retain"}})
s.delete(CLAIMS + "first")
s.patch(VOLUMES + retained, {"spec": {"claimRef": None}})
s.claim("second", "16Mi", storageClassName="synchronous", volumeName=retained)
check(run("second", "cat /v/rows") == "sold", "a new claim gets a retained synchronous volume")
check(" 1 volumes" in (said := backup("create", "default", FILE)), "which is backed up: " + said)

s.must("POST", PODS[:-1], {"metadata": {"name": "wipe"}, "spec": {"restartPolicy": "Never", "volumes": [{"name": "v", **of_claim("second")}], "containers": [
    {"name": "main", "image": "skerry.local/busybox:1", "command": ["rm", "/v/rows"], "volumeMounts": [{"name": "v", "mountPath": "/v"}]}]}})
until("a pod has deleted its file", lambda: s.must("GET", PODS + "wipe")["status"]["phase"] == "Succeeded")
s.delete(*(CLAIMS + claim for claim in SHARES), *(VOLUMES + share for share in SHARES.values()))
said = backup("restore", FILE, "--replace-volumes")
check(run("second", "cat /v/rows") == "sold", "that pod does not hold the restore back: " + said)
check("Pending until the PersistentVolume database is available" in said, "the restore says which volume a claim waits for")
create_shares()
check({claim: run(claim, "cat /v/name") for claim in SHARES} == SHARES, "and each claim gets its own")
done()
