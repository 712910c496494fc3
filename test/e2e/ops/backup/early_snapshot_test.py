#!/usr/bin/env python3
"""A snapshot that a new Raft member took before it had written tls/cluster-id is restored with its certificates."""
from pathlib import Path

from lib import Lan, check, done

lan = Lan()
old = lan.machine().run("server", "--cluster-init")
check(old.write("kept", value="1"), "the cluster takes a write")
old.stop()
for path in Path(old.data, "server/tls").rglob("cluster-id"):
    path.unlink()
check(old.skerry("snapshot", "save", "early", "--config", "/dev/null").returncode == 0, "a snapshot is saved")
(snapshot,) = Path(old.data, "server/snapshots").glob("early-*")

new = lan.machine()
check(new.skerry("snapshot", "restore", str(snapshot), "--config", "/dev/null").returncode == 0, "it is restored on an empty host")
new.run("server", "--cluster-init")
check(new.must("GET", "/api/v1/namespaces/default/configmaps/kept")["data"] == {"value": "1"}, "the objects are there")
check(new.join_token() == old.join_token(), "the CA and the join token are the same")
done()
