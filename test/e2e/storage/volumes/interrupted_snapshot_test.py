#!/usr/bin/env python3
"""The node is killed while it takes a snapshot, and while it fills a claim from it. Neither is ever used half done."""
import glob
import os
import signal
import time

from disks import CLAIMS, VOLUMES, Machine, comes, of_claim, until
from lib import check, done, sh

API = "/apis/snapshot.storage.k8s.io/v1/"
SNAPSHOT = API + "namespaces/default/volumesnapshots"
FILES = 6000
s = Machine()
storage = s.dir + "/data/storage"


def kill_when(pattern):
    """Kills the node and its copy process once a path matches."""
    end = time.monotonic() + 90
    while not glob.glob(pattern):
        assert time.monotonic() < end, "never: " + pattern
    copiers = sh("pgrep", "-P", str(s.process.pid), "-f", "__copy-volumes", check=False).stdout.split()
    for pid in copiers:
        os.kill(int(pid), signal.SIGSTOP)
    s.kill()
    for pid in copiers:
        os.kill(int(pid), signal.SIGKILL)
    return copiers


s.claim("db", "128Mi")
s.pod("db", of_claim("db"))
s.run("db", "mkdir /v/rows")
place = s.must("GET", CLAIMS + "db")["metadata"]["annotations"]["skerry.io/data"].removeprefix("node-1:")
for number in range(FILES):
    with open("%s/rows/%d" % (place, number), "wb") as file:
        file.write(b"x" * 8000)
expected = s.run("db", "cat /v/rows/* | md5sum")

s.must("POST", SNAPSHOT, {"apiVersion": "snapshot.storage.k8s.io/v1", "kind": "VolumeSnapshot", "metadata": {"name": "one"},
                          "spec": {"source": {"persistentVolumeClaimName": "db"}}})
check(kill_when(storage + "/snapshots/*.new/files/rows"), "the node is killed during a snapshot")
check(all(name.endswith(".new") for name in os.listdir(storage + "/snapshots")), "which does not exist yet")
s.start()
comes("it is taken after the restart", lambda: s.must("GET", SNAPSHOT + "/one").get("status", {}).get("readyToUse"))
check(len(os.listdir(storage + "/snapshots")) == 1, "and nothing else is left")

until("the node has listed it", lambda: "listed-by-node" in str(s.must("GET", API + "volumesnapshotcontents")))
for old, new, is_ready in ("snapshots", "away", False), ("away", "snapshots", True):
    os.rename(f"{storage}/{old}", f"{storage}/{new}")
    s.kubectl("annotate", "node", s.name, new + "=1")  # The node then checks at once.
    comes(f"readyToUse follows its data: {is_ready}", lambda wanted=is_ready: s.must("GET", SNAPSHOT + "/one")["status"]["readyToUse"] == wanted)
    if not is_ready:
        s.kubectl("annotate", "volumesnapshotcontents", "--all", "skerry.io/listed-by-node-", "skerry.io/unlisted-since-")
        until("a node has time to list a snapshot", lambda: s.must("GET", SNAPSHOT + "/one")["status"]["readyToUse"])
        s.kubectl("annotate", "volumesnapshotcontents", "--all", "--overwrite", "skerry.io/unlisted-since=1")
        comes("one that it never lists is lost", lambda: not s.must("GET", SNAPSHOT + "/one")["status"]["readyToUse"])

s.must("POST", API + "volumesnapshotclasses", {"apiVersion": "snapshot.storage.k8s.io/v1", "kind": "VolumeSnapshotClass", "metadata": {"name": "brief"},
                                               "driver": "rancher.io/local-path", "deletionPolicy": "Delete", "parameters": {"freezeLimit": "1ms"}})
s.must("POST", SNAPSHOT, {"apiVersion": "snapshot.storage.k8s.io/v1", "kind": "VolumeSnapshot", "metadata": {"name": "slow"},
                          "spec": {"source": {"persistentVolumeClaimName": "db"}, "volumeSnapshotClassName": "brief"}})
comes("a snapshot fails at its freeze limit", lambda: "freezeLimit" in str(s.must("GET", SNAPSHOT + "/slow").get("status")))
s.delete(SNAPSHOT + "/slow")
check(s.run("db", "echo thawed") == "thawed", "and the pod runs again")

s.claim("restored", "128Mi", dataSource={"apiGroup": "snapshot.storage.k8s.io", "kind": "VolumeSnapshot", "name": "one"})
volume = s.must("GET", VOLUMES + until("it is bound", lambda: s.must("GET", CLAIMS + "restored")["spec"].get("volumeName")))
s.pod("restored", of_claim("restored"), script="cat /v/rows/* | md5sum >/tmp/sum; mv /tmp/sum /tmp/first; exec sleep 9999")
check(kill_when("%s/data/agent/volumes/%s/rows" % (s.dir, volume["metadata"]["uid"])), "the node is killed while it fills a claim")
check(not os.path.exists(volume["spec"]["local"]["path"] + ".img"), "whose volume does not exist yet")
s.start()
check(s.run("restored", "until test -e /tmp/first; do usleep 10000; done; cat /tmp/first") == expected, "its pod sees all files from its start")
done()
