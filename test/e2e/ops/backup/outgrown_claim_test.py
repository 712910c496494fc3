#!/usr/bin/env python3
"""A datastore snapshot forgets an expansion, so a backup has more data than its claim requests. The printed remedy restores it."""
import re
import shlex

from e2e.storage.volumes.disks import CLAIMS, PODS, VOLUMES, Machine, of_claim, until
from lib import SKERRY, check, done, sh, synchronous, temp_dir

NAMES = "local", "mirrored"
synchronous.require_kernel()
s, file = Machine(), temp_dir() + "/backup.tar.gz"


def backup(*argv):
    ended = sh(SKERRY, "backup", *argv, "--config", "/dev/null", *s.own, "--kubeconfig", s.kubeconfig, check=False)
    return ended.returncode == 0, ended.stdout + ended.stderr


def run(script):
    for name in NAMES:
        s.pod(name, of_claim(name), terminationGracePeriodSeconds=1)
    found = [s.run(name, script) for name in NAMES]
    s.delete(*(PODS + name for name in NAMES))
    return found


def capacity(name):
    return s.must("GET", VOLUMES + s.must("GET", CLAIMS + name)["spec"]["volumeName"])["spec"]["capacity"]["storage"]


s.claim("local", "16Mi")
s.must("POST", synchronous.CLAIMS, synchronous.claim("mirrored", size="16Mi"))
run("touch /v/table")
sh(SKERRY, "snapshot", "save", "small", "--config", "/dev/null", *s.own)
for name in NAMES:
    s.patch(CLAIMS + name, {"spec": {"resources": {"requests": {"storage": "48Mi"}}}})
until("the volumes are enlarged", lambda: set(map(capacity, NAMES)) == {"48Mi"})
tables = run("yes | head -c 20000000 >/v/table; sync -f /v; wc -c </v/table")
check(tables == ["20000000"] * 2, f"they hold more than they first requested: {tables}")
s.stop()
sh(SKERRY, "snapshot", "restore", "small", "--config", "/dev/null", *s.own)
s.start()
run("true")
passed, said = backup("create", "default", file)
check(passed and all(f"claim {name} has more data than it requests" in said for name in NAMES), "the backup warns: " + said)

s.delete(*(CLAIMS + name for name in NAMES))
for _ in NAMES:
    passed, said = backup("restore", file)
    remedy = re.search("If the data does not fit, run `kubectl (.*?)` and restore again", said)
    check(not passed and remedy, "the restore says how to enlarge a claim: " + said)
    s.kubectl(*shlex.split(remedy[1]))
passed, said = backup("restore", file)
check(passed and run("wc -c </v/table") == tables, "then all data returns: " + said)
done()
