#!/usr/bin/env python3
"""A snapshot that a new Raft member took before it had written tls/cluster-id is uploaded, and restored with its certificates."""
import contextlib
import sqlite3
from pathlib import Path

from lib import IP, Lan, check, done
from s3_server import S3

lan = Lan()
old = lan.machine().run("server", "--cluster-init")
check(old.write("kept", value="1"), "the cluster takes a write")
cluster = old.must("GET", "/api/v1/namespaces/kube-system")["metadata"]["uid"]
old.stop()
for path in Path(old.data, "server/tls").rglob("cluster-id"):
    path.unlink()
s3 = S3(IP, old.dir)
check(old.skerry("snapshot", "save", "early", "--config", "/dev/null", *s3.flags).returncode == 0, "a snapshot is saved")
check(len(s3.names(cluster + "/early-")) == 1, "and uploaded to the folder of its cluster")
(snapshot,) = Path(old.data, "server/snapshots").glob("early-*")


def restore(what):
    new = lan.machine()
    check(new.skerry("snapshot", "restore", str(snapshot), "--config", "/dev/null").returncode == 0, what + " is restored on an empty host")
    new.run("server", "--cluster-init")
    check(new.must("GET", "/api/v1/namespaces/default/configmaps/kept")["data"] == {"value": "1"}, "the objects are there")
    check(new.join_token() == old.join_token(), "the CA and the join token are the same")
    new.stop()


restore("it")
with contextlib.closing(sqlite3.connect(snapshot)) as database, database:
    database.execute("DELETE FROM file WHERE name = 'tls/cluster-id'")
restore("one without an identity, as earlier versions saved it,")
done()
