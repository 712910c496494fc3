#!/usr/bin/env python3
"""A replacement machine restores the backup to which a user has returned, and reports a claim that its backup has left out."""
import json

from fleet import Hub, Site
from backups import PASSPHRASE, SCHEDULE, accept_gaps, database, in_database, schedule, status
from lib import SKERRY, check, done, own_mounts, sh, temp_dir

NIGHTLY, FLAGS = SCHEDULE % ("shop", "nightly"), ["--backup-dir", temp_dir(), *PASSPHRASE]


def new_machine():
    return Site(hub, "oslo", hub.token("oslo"), *FLAGS, node=True)


def replacement():
    site.lose_power()
    hub.do("reset", "oslo")
    return new_machine()


def back_up(row):
    site.until("the pod writes " + row, lambda: row in in_database(site, f"echo {row} | tee /data/rows").split())
    before = status(site).get("backups")
    site.patch(NIGHTLY + "/status", {"status": {"lastScheduleTime": "2020-01-01T00:00:00Z"}})
    site.patch(NIGHTLY, {"metadata": {"annotations": {"skerry.io/refresh-backups": "true"}}})
    site.until("a backup is made", lambda: status(site).get("backups") != before and status(site)["state"] == "Scheduled")
    return status(site)["backups"][0]


own_mounts()
hub = Hub(database() | {"db/backup.yaml": json.dumps(schedule(schedule="@every 24h")),
                        "fleet.yaml": json.dumps({"applications": [{"name": "db", "path": "db", "targetNamespace": "shop"}]})})
site = new_machine()
hub.sees("oslo", "Healthy")
good = back_up("good")
back_up("corrupt")
listed = sh(*site.inside, SKERRY, "backup", "list", *FLAGS, *site.own, "--config", "/dev/null", "--kubeconfig", site.kubeconfig).stdout
check(good in listed, "the command finds the site's backups without the hub settings: " + listed)
site.patch(NIGHTLY, {"metadata": {"annotations": {"skerry.io/restore": good}}})
site.until("a user returns to the first one", lambda: status(site).get("handledRestore") == good)

site = replacement()
site.until("a replacement has its data", lambda: in_database(site, "cat /data/rows").strip() == "good")
site.must("DELETE", "/api/v1/namespaces/shop/persistentvolumeclaims/data")
back_up("later")
site = replacement()
accept_gaps(hub, site, "claims had no backup: data")
done()
