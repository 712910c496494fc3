#!/usr/bin/env python3
"""A snapshot and a backup that the last release ($LAST) encrypted and sent to a bucket are restored by this version."""
import os

from e2e.ops.backup.s3_server import S3
from compatibility import archives, sample
from compatibility.machines import skerry
from lib import IP, Lan, done, temp_dir

LAST = os.environ["LAST"]

lan = Lan()
s3 = S3(IP, temp_dir())
bucket = [*s3.flags, "--s3-passphrase", "a passphrase for this test"]

old = archives.machine_at_first_address(lan).run("server", executable=LAST)
expected = archives.record(old)
skerry(old, "snapshot", "save", "sample", *bucket)
new = archives.machine_at_first_address(lan)
new.set_up("server")
skerry(new, "snapshot", "restore", "latest", *bucket)
new.start()
archives.check_cluster("the snapshot", new, expected)

old = archives.machine_at_first_address(lan).run("server", node=True, executable=LAST)
expected = archives.record_namespace(old)
name = skerry(old, "backup", "create", sample.NAMESPACE, "--kubeconfig", old.kubeconfig, *bucket).split()[1]
archives.check_restored_namespace("the backup", lan, expected, name, *bucket)
done()
