#!/usr/bin/env python3
"""BackupSchedules from git at two sites that share a bucket: retention, failures, downtime, and what the hub shows."""
import datetime
import json
import time
import zoneinfo

from fleet import Hub, Site
from backups import PASSPHRASE, SCHEDULE, database, kubectl, schedule, status
from e2e.ops.backup.s3_server import ACCESS, S3, SECRET
from health import cause
from lib import IP, SKERRY, check, done, own_mounts, sh, temp_dir

own_mounts()
LAYOUT = {"applications": [{"name": "backup", "path": "backup", "targetNamespace": "shop"},
                           {"name": "db", "path": "db", "targetNamespace": "shop", "sites": "db=yes", "dependsOn": ["backup"]}],
          "rollout": {"maxUnhealthy": 0}}


def commit(**spec):
    return {"backup/nightly.yaml": json.dumps(schedule(**spec))}


def number(site):
    return int(status(site).get("backups", [])[0].split("_")[2]) if status(site).get("backups") else 0


def backup(site, *words):
    ended = sh(*site.inside, SKERRY, "backup", *words, *site.own, "--config", "/dev/null", "--site-name", site.name, *s3.flags, *PASSPHRASE, check=False)
    return ended.stdout + ended.stderr


def seconds_of(text):
    return datetime.datetime.fromisoformat(text).timestamp()


hub = Hub({"fleet.yaml": json.dumps(LAYOUT), **database(), **commit(schedule="@every 2s", retention={"count": 2}, staleAfter="10m")})
s3 = S3(IP, temp_dir())
# The name of one site is the beginning of the other's.
oslo = Site(hub, "oslo", hub.token("oslo", db="yes"), *s3.flags, *PASSPHRASE, node=True)
other = Site(hub, "oslo-2", hub.token("oslo-2"), *s3.flags)
hub.sees("oslo-2", "Degraded", "no s3-passphrase")
other.stop()
other.argv += PASSPHRASE
other.start()
for site in hub.sites:
    hub.sees(site.name, "Healthy")

states = set()
first = number(oslo)
hub.until("both sites make backups", lambda: states.add(hub.status("oslo")["state"]) or (number(oslo) >= first + 3 and number(other) >= 3))
check(states == {"Healthy"}, f"a running backup is no fault: {states}")
hub.push(commit(schedule="@every 2s", retention={"count": 2}, suspend=True))
for site in hub.sites:
    hub.until(f"{site.name} is suspended", lambda site=site: status(site)["state"] == "Suspended")
    names = status(site)["backups"]
    check([name for name in s3.names(f"/sites/{site.name}/") if "/chunks/" not in name] == [f"north & south/sites/{site.name}/{name}.tar.sealed" for name in reversed(names)], "its status lists its folder")
    check([line.split()[0] for line in backup(site, "list").splitlines()[1:]] == names[::-1], "`backup list` shows its backups, and no others")
    hub.until("the hub has the time of the last", lambda site=site: hub.status(site.name)["backups"][0].get("lastSuccessTime") == status(site)["lastSuccessTime"])
check(status(other)["backupCount"] == 2, "the retention is kept")
check("data of data from oslo" in backup(oslo, "list", status(oslo)["backups"][0]), "a backup has the volume")
check("there is no backup" in backup(other, "list", status(oslo)["backups"][0]), "the other site does not find it")
check("shop/nightly" in hub.do("sites", "oslo") and " ago" in hub.do("sites", "-o", "wide"), "the hub shows its age")

s3.forgets = True
kept = status(other)["backups"]
hub.push(commit(schedule="@every 2s", retention={"count": 1}, staleAfter="1s"))
stale = hub.until("failing backups become stale", lambda: "read back" in (found := cause(hub.status("oslo-2"), "BackupStale")).get("message", "") and found)
check(status(other)["backups"] == kept and all(s3.names(name) for name in kept), "nothing is pruned meanwhile")
judged = hub.until("the site has judged the commit", lambda: (site := hub.status("oslo-2"))["revision"] == hub.revision
                   and site["revisionHealth"] != "Progressing" and site)
check(judged["revisionHealth"] == "Healthy" and cause(judged, "BackupStale"), "the commit is not blamed: " + stale["message"])
s3.forgets = False
hub.until("a retry succeeds", lambda: status(other)["backups"][0] not in kept)

hub.push(commit(schedule="30 2 * * *", timeZone="Asia/Kolkata"))
hub.reaches("Complete")
local = datetime.datetime.fromisoformat(status(other)["nextScheduleTime"]).astimezone(zoneinfo.ZoneInfo("Asia/Kolkata"))
check((local.hour, local.minute) == (2, 30), f"the next backup is at {local}")
before = number(other)
other.patch(SCHEDULE % ("shop", "nightly") + "/status", {"status": {"lastScheduleTime": "2020-01-01T00:00:00Z"}})
other.kill()
other.start()
hub.until("after years of downtime it catches up", lambda: status(other).get("state") == "Scheduled" and number(other) > before)
check(number(other) == before + 1 and seconds_of(status(other)["nextScheduleTime"]) > time.time(), "with one backup")

other.namespace("team")
tenant = other.account_token("team", role="edit")
check(other.call("POST", SCHEDULE % ("shop", ""), schedule("mine", schedule="@daily"), token=tenant)[0] == 403, "a tenant has no schedule elsewhere")
other.must("POST", "/api/v1/namespaces/team/configmaps", {"metadata": {"name": "recipe"}})
other.must("POST", "/api/v1/namespaces/shop/configmaps", {"metadata": {"name": "prices"}})
other.until("but has one in its namespace", lambda: other.call("POST", SCHEDULE % ("team", ""), schedule(schedule="@every 5s", namespace="shop"), token=tenant)[0] == 201)
contents = backup(other, "list", other.until("which makes a backup", lambda: status(other, "team").get("backups"))[0])
check("ConfigMap recipe" in contents and "prices" not in contents, "of that namespace alone")
seen = kubectl(other, "-n", "team", "get", "backupschedules,events,pods,secrets,configmaps", "-o", "json")
check("BackupSchedule" in seen and not any(secret in seen for secret in (ACCESS, SECRET, PASSPHRASE[1])), "and shows no credential")

hub.push(commit(schedule="30 2 * * *", timeZone="Mars/Olympus"))
hub.reaches("Stopped")
check("unknown time zone" in hub.status()["message"], "an invalid schedule stops its rollout: " + hub.status()["message"])
done()
