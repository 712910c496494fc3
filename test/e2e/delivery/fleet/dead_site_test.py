#!/usr/bin/env python3
"""The procedure of docs/fleet/machines.md: a dead single-machine site comes back on a blank machine, with its data.

The namespace `shop` has its BackupSchedule in the database's Application. That of `late` arrives after the database has started."""
import base64
import json

from fleet import Hub, Site
from backups import PASSPHRASE, SCHEDULE, accept_gaps, database, in_database, schedule, status
from e2e.ops.backup.s3_server import S3
from health import cause
from lib import IP, check, done, own_mounts, temp_dir
from releases import is_synced

own_mounts()
SECRET = "/api/v1/namespaces/shop/secrets"
OFTEN = schedule(schedule="@every 3s", retention={"count": 1})
# A decision that was left in git must not keep the next machine from restoring.
DECIDED = {**OFTEN, "metadata": {"name": "nightly", "annotations": {"skerry.io/restore": "none"}}}
WIPE = json.loads(database()["db/db.yaml"])["spec"]["template"]["spec"] | {"restartPolicy": "Never"}
WIPE["containers"][0]["command"] = ["sh", "-c", ": >/data/rows"]
INSTALL_HOOK = {"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "create", "annotations": {"helm.sh/hook": "post-install"}},
                "spec": {"template": {"spec": WIPE}}}
LAYOUT = {"applications": [{"name": "db", "path": "db", "targetNamespace": "shop"}, {"name": "late", "path": "late", "targetNamespace": "late"}]}
hub = Hub({"fleet.yaml": json.dumps(LAYOUT), **database(), "db/backup.yaml": json.dumps(DECIDED), "db/hook.yaml": json.dumps(INSTALL_HOOK),
           **{"late/" + path[3:]: text for path, text in database().items()}})
s3 = S3(IP, temp_dir())


def backs_up(site, ns):
    """Waits for a backup that has begun after this call."""
    for _ in range(2):
        before = status(site, ns).get("lastSuccessTime")
        site.until(f"{ns} is backed up", lambda before=before: status(site, ns).get("lastSuccessTime", before) != before)


old = Site(hub, "oslo", hub.token("oslo"), *s3.flags, *PASSPHRASE, node=True)
hub.sees("oslo", "Healthy")
for ns in ("shop", "late"):
    old.until(f"{ns} has a sale", lambda ns=ns: in_database(old, "echo sale >/data/rows; cat /data/rows", ns) == "sale\n")
old.must("POST", SECRET, {"metadata": {"name": "made-on-site"}, "stringData": {"password": "tulip"}})
old.must("POST", "/api/v1/namespaces/late/secrets", {"metadata": {"name": "over-quota"}})
old.must("POST", SCHEDULE % ("late", ""), OFTEN)
backs_up(old, "shop")
backs_up(old, "late")
old.lose_power()
hub.sees("oslo", "Offline")
last = {ns: s3.names(f"/sites/oslo/{ns}_")[-1] for ns in ("shop", "late")}

# The procedure. The bucket does not answer at first, which must not let the database start.
s3.awake.clear()
hub.do("reset", "oslo")
new = Site(hub, "oslo", hub.token("oslo"), *s3.flags, *PASSPHRASE, "--node-name", "spare", node=True)
new.until("the other Application runs, on an empty volume", lambda: in_database(new, "cat /data/starts", "late") == "initialized\n")
check(new.admin("GET", SCHEDULE % ("shop", "nightly"))[0] == 200 and not new.must("GET", "/api/v1/namespaces/shop/persistentvolumeclaims")["items"],
      "the database with a BackupSchedule waits for the bucket")
s3.awake.set()
new.until("the database has its data", lambda: in_database(new, "cat /data/rows") == "sale\n")
check(in_database(new, "cat /data/starts") == "initialized\nfound\n", "it never started on an empty volume")
check(base64.b64decode(new.must("GET", SECRET + "/made-on-site")["data"]["password"]) == b"tulip", "a Secret that is not in git is back")
check(status(new)["restoredFrom"] in last["shop"], "the schedule names the backup")
new.until("its Application is synced", lambda: is_synced(new, "db"))
hub.until("the missed backup is a cause, although Git has no schedule for it", lambda: cause(hub.status("oslo"), "BackupFailed"))
check(in_database(new, "cat /data/rows") == "sale\n", "the install hook has not emptied the restored volume")
backs_up(new, "shop")
check(last["shop"] in s3.objects, "the dead machine's last backup outlasts a retention of one")

# A schedule that comes too late.
in_database(new, "echo today >/data/rows", "late")
new.must("POST", "/api/v1/namespaces/late/resourcequotas", {"metadata": {"name": "none"}, "spec": {"hard": {"secrets": "0"}}})
kept = s3.names("/sites/oslo/late_")
new.must("POST", SCHEDULE % ("late", ""), OFTEN)
new.until("it takes over from the temporary schedule", lambda: status(new, "late").get("state") == "RestoreRequired")
failed = hub.until("the hub says that a restore is required", lambda: cause(hub.status("oslo"), "BackupFailed"))
name = last["late"].rsplit("/", 1)[1].removesuffix(".tar.sealed")
check("skerry.io/restore=" + name in failed["message"], failed["message"])
backs_up(new, "shop")
check(s3.names("/sites/oslo/late_") == kept and in_database(new, "cat /data/rows", "late") == "today\n", "nothing is backed up, pruned or overwritten")


def restore(backup):
    new.patch(SCHEDULE % ("late", "nightly"), {"metadata": {"annotations": {"skerry.io/restore": backup}}})


restore(last["shop"].rsplit("/", 1)[1].removesuffix(".tar.sealed"))
new.until("another namespace's backup is refused", lambda: "has no backup named" in status(new, "late").get("message", ""))
restore(name)
new.until("the annotation replaces the data, with GitOps running", lambda: in_database(new, "cat /data/rows", "late") == "sale\n")
replaced = new.until("the replaced data was saved first", lambda: [one for one in status(new, "late")["backups"] if one.endswith("_replaced")])
new.until("a Secret that is refused does not repeat the restore", lambda: status(new, "late").get("handledRestore") == name)
check(new.admin("GET", "/api/v1/namespaces/late/secrets/over-quota")[0] == 404, "which the quota has left out")
accept_gaps(hub, new, "over-quota")
restore(replaced[0])
new.until("and can be restored in turn", lambda: in_database(new, "cat /data/rows", "late") == "today\n")
backs_up(new, "late")
hub.sees("oslo", "Healthy")
done()
