#!/usr/bin/env python3
"""How long a snapshot freezes a pod that writes, and what a second backup adds to a bucket. MEGABYTES is the size of the data."""
import importlib
import os
import re
import sys
import time

from lib import SKERRY, poll, sh

disks = importlib.import_module("e2e.storage.volumes.disks")
s3_server = importlib.import_module("e2e.ops.backup.s3_server")

MEGABYTES = int(os.environ.get("MEGABYTES", "512"))
FILE_MB = 4
SNAPSHOTS = "/apis/snapshot.storage.k8s.io/v1/namespaces/default/volumesnapshots"

server = disks.Machine()
bucket = s3_server.S3("127.0.0.1", server.dir)
server.claim("db", f"{2 * MEGABYTES}Mi")
server.pod("db", disks.of_claim("db"), script="while :; do date >>/v/log; usleep 10000; done")
server.run("db", "true")
place = server.must("GET", disks.CLAIMS + "db")["metadata"]["annotations"]["skerry.io/data"].split(":")[1]
for number in range(MEGABYTES // FILE_MB):
    with open(f"{place}/{number}", "wb") as file:
        file.write(os.urandom(FILE_MB << 20))
time.sleep(3)  # Files that have just been written are compared again during the freeze.

began = time.monotonic()
server.must("POST", SNAPSHOTS, {"apiVersion": "snapshot.storage.k8s.io/v1", "kind": "VolumeSnapshot", "metadata": {"name": "one"},
                                "spec": {"source": {"persistentVolumeClaimName": "db"}}})
if not poll(lambda: bool(server.must("GET", SNAPSHOTS + "/one").get("status", {}).get("readyToUse")), 600):
    sys.exit("the snapshot did not become ready")
print(f"snapshots_data_mb {MEGABYTES} MB\nsnapshots_ready_s {time.monotonic() - began:.1f} s")
print("snapshots_frozen_ms", re.findall(r"frozen for (\d+) ms", server.tail(100_000))[-1], "ms")

for name in "first", "second":
    before, began = sum(map(len, bucket.objects.values())), time.monotonic()
    said = sh(SKERRY, "backup", "create", "default", "--config", "/dev/null", "--kubeconfig", server.kubeconfig, *bucket.flags,
              "--s3-passphrase", "bench", timeout=1200).stdout
    print(f"snapshots_{name}_backup_s {time.monotonic() - began:.1f} s")
    print(f"snapshots_{name}_backup_mb {(sum(map(len, bucket.objects.values())) - before) / 1e6:.1f} MB")
    print(f"snapshots_{name}_backup_frozen_ms", re.findall(r"frozen for (\d+) ms", said)[0], "ms")
    with open(f"{place}/0", "r+b") as changed:
        changed.write(os.urandom(1 << 20))
