#!/usr/bin/env python3
"""A scheduled backup stops when the uplink budget is used up, and later continues where it stopped."""
import re
import time
from pathlib import Path

from e2e.storage.volumes.disks import Machine, comes, of_claim, until
from lib import SKERRY, check, done, sh, temp_dir
from s3_server import S3

SCHEDULES = "/apis/skerry.io/v1/namespaces/default/backupschedules"
NIGHTLY = SCHEDULES + "/nightly"
PERIOD = "/month" if time.gmtime(time.time() + 3600).tm_mon == time.gmtime().tm_mon else "/week"
s = Machine()
s3 = S3("127.0.0.1", temp_dir())
s.argv += [*s3.flags, "--s3-passphrase", "sesame", "--uplink-budget", ""]


def set_budget(size):
    s.stop()
    s.argv[-1] = size + PERIOD
    s.start()


def status():
    return s.admin("GET", NIGHTLY)[1].get("status", {})


def packs():
    return {key: len(data) for key, data in dict(s3.objects).items() if key.endswith(".pack")}


s.claim("db", "64Mi")
s.pod("db", of_claim("db"))
table = s.run("db", "head -c 19000000 /dev/urandom >/v/table; sha256sum /v/table")
set_budget("12MB")
until("schedules are served", lambda: s.admin("GET", SCHEDULES)[0] == 200)
s.must("POST", SCHEDULES, {"apiVersion": "skerry.io/v1", "kind": "BackupSchedule", "metadata": {"name": "nightly"}, "spec": {"schedule": "@every 1s"}})
comes("the backup waits", lambda: "the backup waits, because the node's uplink-budget" in str(status()))
check(len(packs()) == 2 and not status().get("lastSuccessTime"), "it has stopped after the pack that used the budget up, and does not count")
check(int(Path(s.dir, "data/agent/uplink-use-backups").read_text().split()[2]) >= 12_000_000, "the usage is saved")
check(status()["state"] == "Scheduled" and not s.told("nightly", "BackupFailed", "uplink-budget"), "a pause is no failure")
check("BackupDeferred" in sh(SKERRY, "status", "-o", "json", "--timeout", "30s", *s.own, check=False).stdout, "but is reported before it is stale")
node = s.must("GET", "/api/v1/nodes")["items"][0]["metadata"]["name"]
used = re.findall(r"^skerry_uplink_used_bytes (\S+)", s.kubectl("get", "--raw", f"/api/v1/nodes/{node}/proxy/metrics"), re.M)
check(float(used[0]) < 1_000_000, "image pulls still have their budget")
set_budget("20MB")
comes("it continues, and waits again", lambda: "uplink-budget of 20MB" in str(status()) and len(packs()) == 3)
sent = packs()
set_budget("50MB")
comes("it is completed and verified", lambda: "lastVerifiedBackup" in status())
check(sent.keys() < packs().keys() and sum(packs().values()) < 20_000_000, "no data was uploaded twice")
check(not any(key.endswith(".paused") for key in s3.objects), "the records of the pauses are deleted")
s.run("db", "echo spoiled >/v/table")
s.patch(NIGHTLY, {"metadata": {"annotations": {"skerry.io/restore": status()["lastVerifiedBackup"]}}})
comes("a restore does not wait for the budget", lambda: "restoredFrom" in status())
s.pod("reader", of_claim("db"))
check(s.run("reader", "sha256sum /v/table") == table, "and brings the data back")
until("the next backup waits", lambda: "the backup waits" in status().get("message", ""))
last = status()["lastSuccessTime"]
s.kubectl("annotate", "backupschedule", "nightly", "skerry.io/urgent=true")
comes("an urgent schedule does not", lambda: status()["lastSuccessTime"] != last)
check("deferred" not in status(), "and is no longer reported")


def used_by_backups():
    s.stop()
    used = int(Path(s.dir, "data/agent/uplink-use-backups").read_text().split()[2])
    s.start()
    return used


s.run("reader", "head -c 10000000 /dev/urandom >/v/more")
until("more data is uploaded", lambda: sum(packs().values()) > 29_000_000)
s.patch(NIGHTLY, {"metadata": {"annotations": {"skerry.io/urgent": None}}, "spec": {"verifyInterval": "0s"}})
until("the schedule waits again", lambda: "the backup waits" in status().get("message", ""))
verified, before = status()["lastVerifiedBackup"], used_by_backups()
set_budget(f"{before // 1_000_000 + 8}MB")
comes("a verification stops with the budget", lambda: "it continues later" in status().get("verificationError", ""))
paused = used_by_backups()
check(paused - before < 25_000_000 and status()["lastVerifiedBackup"] == verified, f"it has not read all data, and does not count: {paused - before}")
set_budget(f"{paused // 1_000_000 + 8}MB")
comes("it continues where it stopped", lambda: status()["lastVerifiedBackup"] != verified)
done()
