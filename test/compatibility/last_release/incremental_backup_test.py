#!/usr/bin/env python3
"""This version and the last release ($LAST) build on each other's incremental backups, and restore them."""
import os

from e2e.ops.backup.s3_server import S3
from e2e.storage.volumes.disks import Machine, comes, of_claim
from lib import SKERRY, check, done, sh

LAST = os.environ["LAST"]
s = Machine()
s3 = S3("127.0.0.1", s.dir)


def backup(executable, *words):
    return sh(executable, "backup", *words, "--config", "/dev/null", *s.own, "--kubeconfig", s.kubeconfig, *s3.flags, "--s3-passphrase", "sesame").stdout


s.claim("db", "32Mi")
s.pod("db", of_claim("db"))
table = s.run("db", "head -c 3000000 /dev/urandom >/v/table; sha256sum /v/table")
old, new = (backup(executable, "create", "default").split()[1] for executable in (LAST, SKERRY))
check(sum(map(len, s3.objects.values())) < 4_500_000 and backup(SKERRY, "verify").count(": intact") == 2, "they share their data")
backup(SKERRY, "restore", old, "-n", "old")
backup(LAST, "delete", old)
backup(LAST, "restore", new, "-n", "new")
for ns in "old", "new":
    comes(f"the {ns} backup is restored by the other version", lambda ns=ns: table in s.kubectl("-n", ns, "exec", "db", "--", "sha256sum", "/v/table"))
done()
