#!/usr/bin/env python3
"""A server starts from an old disk image, while its snapshot directory keeps the snapshots of the abandoned history."""
import shutil
from pathlib import Path

from lib import SKERRY, Server, check, done, sh, temp_dir

folder, image = Path(temp_dir()), temp_dir() + "/image"
FLAGS = ["--snapshot-dir", str(folder), "--snapshot-retention", "2"]
s = Server(*FLAGS, "--etcd-snapshot-schedule-cron", "@every 1s")


def snapshot(*words):
    ended = sh(SKERRY, "snapshot", *words, *s.own, *FLAGS, "--config", "/dev/null")
    return ended.stdout + ended.stderr


def write():
    made = s.must("POST", "/api/v1/namespaces/default/configmaps", {"metadata": {"generateName": "order-"}})
    return int(made["metadata"]["resourceVersion"])


def revisions():
    return {int(file.stem.rsplit("-r", 1)[1]) for file in folder.glob("scheduled-*.db")}


s.stop()
shutil.copytree(s.dir + "/data", image, symlinks=True, ignore=shutil.ignore_patterns("*.sock"))
# A restore moves the revision far ahead.
snapshot("restore", snapshot("save", "jump").split()[1])
s.start()
ahead = write()
s.until("the later history has snapshots", lambda: write() and len(revisions()) == 2 and min(revisions()) > ahead)
s.stop()
abandoned = revisions()
shutil.rmtree(s.dir + "/data")
shutil.move(image, s.dir + "/data")
s.start()

check(write() < ahead, "the datastore is behind those snapshots")
first = s.until("it takes snapshots nevertheless", lambda: write() and revisions() - abandoned)
s.until("and prunes them", lambda: write() and not first & revisions())
s.stop()
snapshot("prune")
check(abandoned <= revisions() and len(revisions() - abandoned) == 2, f"the abandoned ones neither expire nor displace those: {revisions()}")
said = snapshot("restore", "latest")
check("but a lower revision" in said, f"the choice of the latest comes with a warning: {said}")
current = said.split(" has a later time")[0].split()[-1]
check(current.endswith(f"-r{max(revisions() - abandoned)}"), "which names the newest of the current history")
snapshot("restore", current)
s.start()
check(s.must("GET", "/api/v1/namespaces/default/configmaps")["items"], "and that can be restored")
done()
