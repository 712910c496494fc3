#!/usr/bin/env python3
"""A file server that is silent holds up only its own pods. A FUSE mount that nobody serves stands in for it."""
from disks import *
from lib import atexit, check, done, skip

if not os.path.exists("/dev/fuse"):
    skip("this machine has no FUSE")
s = Machine()

terms = {"accessModes": ["ReadWriteMany"], "storageClassName": ""}
volume = s.must("POST", VOLUMES[:-1], {"metadata": {"name": "files"}, "spec": dict(terms, capacity={"storage": "1Gi"}, nfs={"server": "nas", "path": "/"})})
s.claim("files", "1Gi", **terms)
place = "%s/data/agent/volumes/%s" % (s.dir, volume["metadata"]["uid"])
os.makedirs(place)
server = open("/dev/fuse", "r+b", buffering=0)
atexit.register(server.close)
assert lib.libc.mount(b"nas", place.encode(), b"fuse", 0, b"fd=%d,rootmode=40000,user_id=0,group_id=0,allow_other" % server.fileno()) == 0

names = ["reader-%d" % i for i in range(9)]  # more than the node has workers
for name in names:
    s.pod(name, of_claim("files"), mount={"subPath": "a"})
comes("its pods say what they wait for", lambda: all(s.told(name, "FailedMount", "does not answer") for name in names))
s.pod("other", {"emptyDir": {}})
check(s.run("other", "echo here") == "here", "another pod starts")
s.delete(*(PODS + name for name in names))
check(not s.mounted(), "and they can be deleted")
done()
