#!/usr/bin/env python3
"""A local volume's device loses its superblock, is used again by another claim, or is write-protected."""
import atexit
import re

from e2e.storage.volumes.disks import PODS, Machine, of_claim, until
from lib import check, done, sh

s = Machine()
sh("truncate", "-s", "200M", s.dir + "/disk")
device = sh("losetup", "--find", "--show", s.dir + "/disk").stdout.strip()
atexit.register(sh, "losetup", "-d", device)
atexit.register(sh, "blockdev", "--setrw", device)


def claim(name):
    source = {"local": {"path": device}, "mountOptions": ["nofail", "x-systemd.device-timeout=5"]}
    s.static_claim(name, "100Mi", source, s.name, storageClassName="")


def refusal_after_damage(pod):
    sh("dd", "if=/dev/zero", "of=" + device, "bs=4096", "count=1", "conv=fsync")
    s.pod(pod, of_claim("db"))
    events = f"/api/v1/events?fieldSelector=involvedObject.name={pod},reason=FailedMount"
    return until("it is refused", lambda: [e["message"] for e in s.must("GET", events)["items"] if "will not format" in e["message"]])[0]


sh("mkfs.ext4", "-q", "-b", "4096", device)
claim("db")
s.pod("first", of_claim("db"))
s.run("first", "echo sold >/v/order; sync -f /v")
s.delete(PODS + "first")
s.stop()
s.start()
refusal_after_damage("second")
s.delete(PODS + "second")
sh("e2fsck", "-fy", device, check=False)
s.pod("repaired", of_claim("db"))
check(s.run("repaired", "cat /v/order") == "sold", "a device that has lost its superblock is not formatted, and can be repaired")
s.delete(PODS + "repaired")

sh("blockdev", "--setro", device)
s.pod("reader", of_claim("db", readOnly=True))
check(s.run("reader", "cat /v/order") == "sold", "a write-protected device is mounted read-only")
s.delete(PODS + "reader")
sh("blockdev", "--setrw", device)

remedy = re.search("`(mkfs.*?)`", refusal_after_damage("third"))[1]
s.delete(PODS + "third")
sh(remedy, device, input="")
s.pod("empty", of_claim("db"))
check(s.run("empty", "ls /v") == "lost+found", "the printed command gives the claim an empty volume")
s.delete(PODS + "empty")

sh("wipefs", "-a", device)
claim("other")
s.pod("other", of_claim("other"))
check(s.run("other", "ls /v") == "lost+found", "a wiped device is formatted for another claim")
s.delete(PODS + "other")
done()
