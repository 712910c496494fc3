#!/usr/bin/env python3
"""A site whose disk hangs or fails keeps sending heartbeats. Its hub, the alerts and `skerry status` name the datastore."""
import json

from disk_faults import FAILS, HANGS, disk_fault, write_fails
from fleet import Hub, Site, config_map
from health import cause
from lib import SKERRY, check, done, sh


def status_reasons():
    report = json.loads(sh(*site.inside, SKERRY, "status", "-o", "json", "--timeout", "20s", *site.own, check=False).stdout)
    return [finding["reason"] for finding in report["cluster"]["findings"]]


hub = Hub({"fleet.yaml": json.dumps({"applications": [{"name": "menu", "path": "menu"}]}), "menu/a.yaml": config_map("menu", "soup")})
site = Site(hub, "shop", hub.token("shop"))
hub.sees("shop", "Healthy")
check(not write_fails(site), "a write succeeds")

probe = site.own[site.own.index("--data-dir") + 1] + "/server/disk-probe"
hub.until("status has no finding", lambda: not status_reasons())
with disk_fault(site, "error=EROFS", "openat", probe):  # Nothing writes meanwhile.
    hub.sees("shop", "Degraded", "Read-only file system")
hub.sees("shop", "Healthy")

for fault, words in ((HANGS, "datastore does not respond"), (FAILS, "datastore fails")):
    with disk_fault(site, fault):
        hub.until("writes fail, and status names the datastore", lambda: write_fails(site) and "DatastoreUnavailable" in status_reasons())
        hub.sees("shop", "Degraded", words)
        status = hub.status("shop")
        check(cause(status, "DatastoreUnavailable").get("since") and status["revisionHealth"] == "Progressing", "a rollout would wait")
        hub.until("it is an alert", lambda words=words: words in hub.do("alerts"))
    hub.sees("shop", "Healthy")
    hub.until("status has no finding", lambda: not status_reasons())

member = Site(hub, "depot", hub.token("depot"), "--cluster-init")
hub.sees("depot", "Healthy")
with disk_fault(member, HANGS):
    hub.until("a write to the only Raft member fails", lambda: write_fails(member))
    hub.sees("depot", "Degraded", "The datastore fails: this server's disk")
done()
