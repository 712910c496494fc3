#!/usr/bin/env python3
"""Backups in a bucket share their data, each survives the deletion of the others, and damage to shared data is noticed."""
import hashlib
import os

from e2e.storage.volumes.disks import Machine, of_claim, until
from lib import SKERRY, check, done, sh
from s3_server import S3

s = Machine()
s3 = S3("127.0.0.1", s.dir)


def backup(*words, passphrase="sesame"):
    ended = sh(SKERRY, "backup", *words, "--config", "/dev/null", "--data-dir", s.dir + "/data", "--kubeconfig", s.kubeconfig,
               *s3.flags, "--s3-passphrase", passphrase, check=False, timeout=300)
    print("       ", (ended.stdout + ended.stderr).strip()[:400])
    return ("" if ended.returncode == 0 else "FAILED ") + ended.stdout + ended.stderr


def stored():
    return sum(map(len, s3.objects.values()))


def traffic():
    """The bytes between the node, the command and the bucket."""
    with open("/proc/self/net/dev") as table:
        return next(int(line.split()[1]) for line in table if line.split()[0] == "lo:")


def file_in(ns):
    path = "/api/v1/namespaces/%s/persistentvolumeclaims/db" % ns
    place = s.must("GET", path)["metadata"]["annotations"]["skerry.io/data"].removeprefix("node-1:")
    return until("a pod has the volume", lambda: os.path.exists(place + "/table") and place + "/table")


def digest(ns):
    with open(file_in(ns), "rb") as file:
        return hashlib.sha256(file.read()).hexdigest()


def change(offset):
    s.run("db", "dd if=/dev/urandom of=/v/table bs=8k count=1 seek=%d conv=notrunc" % (offset // 8192))


def create(*flags, **options):
    """Its name, the digest of its data, and the bytes that it has added."""
    before = stored()
    return backup("create", "default", *flags, **options).split()[1], digest("default"), stored() - before


s.claim("db", "64Mi")
s.pod("db", of_claim("db"))
s.run("db", "dd if=/dev/urandom of=/v/table bs=1M count=12")
first, _, full = create()
change(1 << 20)
before = traffic()
second, second_digest, added = create("--uplink-budget", "1GB/month")
check((sent := traffic() - before) < full / 2 < before, "only changes leave the node, and on a metered uplink no old data is read: %d bytes" % sent)
check(full > 12 << 20 and added < full / 15, "after a small change, a backup adds %d bytes to the %d of the first" % (added, full))
change(9 << 20)
third, third_digest, _ = create()
check(all(name in backup("list") for name in (first, second, third)), "all are listed")
check(not os.listdir(s.dir + "/data/storage/snapshots"), "their snapshots do not stay on the node")

copy = s.dir + "/copy/"
for key, data in s3.objects.items():
    os.makedirs(os.path.dirname(copy + key), exist_ok=True)
    with open(copy + key, "wb") as file:
        file.write(data)
index = copy + s3.names(second + ".tar.sealed")[0]
check("FAILED" not in backup("restore", index, "-n", "copy") and digest("copy") == second_digest, "a backup is restored from a copy of the bucket's folder")
os.rename(index, alone := s.dir + "/" + os.path.basename(index))
check("whole folder" in backup("restore", alone, "-n", "alone"), "but not from its index alone")

references = {key: s3.objects.pop(key) for name in (second, third) for key in s3.names(name + ".refs")}
packs = s3.names(".pack")
check("no data is pruned" in backup("delete", first, passphrase="wrong") and s3.names(".pack") == packs,
      "nothing is pruned while it is unknown what a backup needs")
check("FAILED" not in backup("delete", first) and not s3.names(first + ".refs"), "an unfinished deletion can be repeated")
check(set(packs) - set(s3.names(".pack")) <= {key for key in packs if first in key}, "and spares backups that have lost their refs")
s3.objects.update(references)
check("FAILED" not in backup("restore", second, "-n", "two") and digest("two") == second_digest, "a backup is restored after its base was deleted")
backup("delete", second)
check("FAILED" not in backup("restore", third, "-n", "three") and digest("three") == third_digest, "and after both earlier ones were")

s3.forgets, objects = True, dict(s3.objects)
check("FAILED" in backup("create", "default") and s3.objects == objects, "a backup that fails leaves the bucket as it was")
s3.forgets = False

pack = s3.names(".pack")[0]
s3.objects[pack] = objects[pack][:-2000] + bytes(2000)
check("has been changed" in backup("restore", third, "-n", "changed"), "a changed pack fails the restore")
del s3.objects[pack]
check("no longer has" in backup("restore", third, "-n", "missing"), "and so does a missing one")
fourth, fourth_digest, _ = create()
check("FAILED" not in backup("restore", fourth, "-n", "four") and digest("four") == fourth_digest, "the next backup stores that data again")

other, _, added = create(passphrase="another")
check(added > 12 << 20, "a backup with another passphrase shares nothing")
check("as --token" in backup("verify", other), "verifying it names the token, which is the default passphrase")
s3.expires = True
whole, whole_digest, _ = create()
expired = {key: s3.objects.pop(key) for key in s3.names(".pack") if whole not in key}
check("FAILED" not in backup("restore", whole, "-n", "whole") and digest("whole") == whole_digest,
      "under a lifecycle rule, a backup survives the expiry of all older data")
s3.objects.update(expired)
for name in third, fourth, other, whole:
    backup("delete", name)
check(not s3.objects, "nothing is left when all are deleted")

s3.expires = False
single = backup("create", "default", "--incremental=false").split()[1]
check(len(s3.objects) == 1 and "FAILED" not in backup("restore", single, "-n", "single") and digest("single") == digest("default"),
      "with --incremental=false, a backup is one complete object")
done()
