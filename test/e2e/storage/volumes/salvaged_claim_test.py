#!/usr/bin/env python3
"""A datastore that has lost a claim, or a claim's owner, is salvaged and restored. The volumes keep their data."""
import glob
import os
import sqlite3
from contextlib import closing

from disks import CLAIMS, PODS, VOLUMES, Machine, comes, of_claim
from lib import SKERRY, check, done, sh

MAPS = "/api/v1/namespaces/default/configmaps/"


def owned_by(config_map):
    return {"ownerReferences": [{"apiVersion": "v1", "kind": "ConfigMap", "name": config_map["metadata"]["name"], "uid": config_map["metadata"]["uid"]}]}


s = Machine()
owner = s.must("POST", MAPS[:-1], {"metadata": {"name": "owner"}})
volumes = {}
for name in "lost", "owned", "intact":
    s.claim(name, "16Mi")
    s.pod(name, of_claim(name))
    s.run(name, "echo row >/v/rows")
    s.delete(PODS + name)
    volumes[name] = VOLUMES + s.must("GET", CLAIMS + name)["spec"]["volumeName"]
s.patch(CLAIMS + "owned", {"metadata": owned_by(s.must("POST", MAPS[:-1], {"metadata": {"name": "between", **owned_by(owner)}}))})
s.patch(CLAIMS + "intact", {"metadata": owned_by(s.must("POST", MAPS[:-1], {"metadata": {"name": "lasting"}}))})
s.stop()

server = s.dir + "/data/server"
with closing(sqlite3.connect(server + "/state.db")) as store, store:
    for key in "persistentvolumeclaims/default/lost", "configmaps/default/owner":
        store.execute("UPDATE log SET value=CAST('damaged' AS BLOB) WHERE key=?", ("/registry/" + key,))


def snapshot(*words):
    return sh(SKERRY, "snapshot", *words, *s.own, "--config", "/dev/null").stdout


said = snapshot("salvage")
check("default/lost" in said and "lacks keys" not in said, "the salvage names the lost claim")
snapshot("restore", said.split("skerry snapshot restore ")[1].split()[0])
s.start()
for name in "lost", "owned":
    comes(f"the volume of {name} is released", lambda name=name: s.must("GET", volumes[name])["status"]["phase"] == "Released")
    spec = s.must("GET", volumes[name])["spec"]
    check(spec["persistentVolumeReclaimPolicy"] == "Retain" and glob.glob(spec["local"]["path"] + "*"), "and retained with its data")
check(s.must("GET", volumes["intact"])["spec"]["persistentVolumeReclaimPolicy"] == "Delete", "other volumes keep their policy")

s.stop()
os.remove(server + "/tls/server-ca.key")
check("lacks keys" in snapshot("salvage"), "a salvage that lacks a key says so")
done()
