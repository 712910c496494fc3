#!/usr/bin/env python3
"""A spare takes the place of a site's only machine with its data, but never that of a machine that was seen running."""
import json
import os

from e2e.delivery.fleet.health import cause, deployment
from e2e.ops.backup.s3_server import S3
from lib import IP, check, done, temp_dir
from machines import Office, mac, remedy

CLAIM = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data"},
         "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "16Mi"}}}}
SCHEDULE = {"apiVersion": "skerry.io/v1", "kind": "BackupSchedule", "metadata": {"name": "nightly"}, "spec": {"schedule": "@every 3s"}}
DATABASE = deployment("db", "exec sleep 9999", "Recreate", [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}],
                      volumeMounts=[{"name": "data", "mountPath": "/data"}])
PLACE = {"name": "box", "mac": mac(1)}
hub = Office({"applications": [{"name": "db", "path": "db", "targetNamespace": "shop"}], "sites": {"oslo": {"machines": [PLACE]}}},
             {"db/claim.yaml": json.dumps(CLAIM), "db/db.yaml": DATABASE, "db/backup.yaml": json.dumps(SCHEDULE)})
s3 = S3(IP, temp_dir())
hub.set_secret("oslo.skerry-settings", {"s3": "true", **{flag.removeprefix("--etcd-"): value for flag, value in zip(s3.flags[1::2], s3.flags[2::2], strict=True)}})


def status(machine):
    return machine.must("GET", "/apis/skerry.io/v1/namespaces/shop/backupschedules/nightly")["status"]


def in_database(machine, script):
    return hub.until("the database runs", lambda: machine.kubectl("-n", "shop", "exec", "deployment/db", "--", "sh", "-c", script))


def add_row(machine, row):
    in_database(machine, f"echo {row} >/data/row-{row}; echo done")
    for _ in range(2):
        before = status(machine).get("lastSuccessTime")
        hub.until("a backup is made", lambda before=before: status(machine).get("lastSuccessTime", before) != before)


old = hub.plug_in(1, *hub.with_token, node=True)
hub.sees("oslo", "Healthy")
add_row(old, 1)
check("shop_nightly" in old.skerry("backup", "list").stdout, "commands on the machine have the secrets from the hub")
old.lose_power()
hub.shows(1, "Offline")
reinstalled = hub.blank(1, *hub.with_token)
os.makedirs(reinstalled.data + "/storage/pvc-1_shop_data")
reinstalled.start(wait=False)
check("has volumes" in hub.shows(1, "Pending", "another installation holds oslo/box")["message"], "the hub names the data that an uninstall has kept")
reinstalled.stop()

PLACE["mac"] = mac(2)
hub.commit()
spare = hub.plug_in(2, *hub.with_token, node=True)
hub.shows(2, "Ready")
hub.sees("oslo", "Healthy")
check(in_database(spare, "cat /data/row-*") == "1\n", "a commit gives the spare the dead machine's data")
add_row(spare, 2)

PLACE["mac"] = mac(3)
hub.commit()
early = hub.plug_in(3, *hub.with_token, node=True)
hub.shows(3, "Pending", "another installation")
early.stop()
spare.lose_power()
hub.shows(2, "Offline")
early.start(wait=False)
hub.until("a spare that came while the machine ran keeps waiting during an outage", lambda: early.tail(9999).count("waiting for approval") == 2)
hub.do(*remedy(hub.shows(3, "Pending")["message"], "skerry hub"))
hub.shows(3, "Ready")
hub.sees("oslo", "Healthy")
check(in_database(early, "cat /data/row-*") == "1\n2\n", "until a user decides")

print("the bucket loses the newest backups")
older = dict(s3.objects)
add_row(early, 3)
last = status(early)["lastSuccessTime"]
hub.until("the hub knows of them", lambda: hub.status("oslo")["backups"][0]["lastSuccessTime"] >= last)
early.lose_power()
hub.shows(3, "Offline")
s3.objects = older
PLACE["mac"] = mac(4)
hub.commit()
late = hub.plug_in(4, *hub.with_token, node=True)
hub.sees("oslo", "Degraded", "is missing")
check(in_database(late, "cat /data/row-*") == "1\n2\n", "the spare runs with the older data, and reports that")
late.kubectl(*remedy(cause(hub.status("oslo"), "RestoreIncomplete")["message"], "kubectl"))
hub.sees("oslo", "Healthy")
done()
