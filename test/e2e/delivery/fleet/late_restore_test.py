#!/usr/bin/env python3
"""A restore that comes during or after an installation: no install hook gets the data, and the passwords match it."""
import json

from fleet import Hub, Site
from backups import PASSPHRASE, SCHEDULE, accept_gaps, database, in_database, schedule, status
from e2e.ops.backup.s3_server import S3
from health import cause
from lib import IP, check, done, own_mounts, temp_dir
from releases import SECRET, await_backup, documents, is_synced, job, jobs, passwords

own_mounts()
SECRETS = "/api/v1/namespaces/shop/secrets"
LOOKUP = """{{- $found := lookup "v1" "Secret" .Release.Namespace "kept" }}
apiVersion: v1
kind: Secret
metadata: {name: kept, labels: {generated: "true"}}
immutable: true
data:
  password: {{ if $found }}{{ $found.data.password }}{{ else }}{{ randAlphaNum 16 | b64enc }}{{ end }}
"""
DATABASE = json.loads(database()["db/db.yaml"])
DATABASE["spec"]["template"]["spec"]["containers"][0]["envFrom"] = [{"secretRef": {"name": "db"}}]
# Its pod can run only on the first machine.
WIPE = job("wipe", "post-install")
WIPE["spec"] = {"template": {"spec": json.loads(database()["db/db.yaml"])["spec"]["template"]["spec"]}}
WIPE["spec"]["template"]["spec"] |= {"restartPolicy": "Never", "nodeSelector": {"kubernetes.io/hostname": "oslo"}}
WIPE["spec"]["template"]["spec"]["containers"][0]["command"] = ["sh", "-c", ": >/data/rows"]
hub = Hub({"fleet.yaml": json.dumps({"applications": [{"name": name, "path": name, "targetNamespace": "shop"} for name in ("db", "init")]}),
           "db/Chart.yaml": "{apiVersion: v2, name: db, version: 1.0.0}", "db/templates/claim.yaml": database()["db/claim.yaml"],
           "db/templates/db.yaml": documents(DATABASE), "db/templates/secret.yaml": SECRET, "db/templates/kept.yaml": LOOKUP,
           "init/job.yaml": documents(WIPE)})
s3 = S3(IP, temp_dir())


def sell(site, text):
    site.until("the database has a sale", lambda: in_database(site, f"echo {text} $password >/data/rows && echo sold") == "sold\n")
    site.must("POST", SECRETS, {"metadata": {"name": "by-hand"}, "stringData": {"password": text}})
    return passwords(site)


def restore(backup):
    new.patch(SCHEDULE % ("shop", "nightly"), {"metadata": {"annotations": {"skerry.io/restore": backup}}})


def expect(text, generated):
    new.until(f"the database has the sale of {text}, and its password",
              lambda: in_database(new, f'[ "$(cat /data/rows)" = "{text} $password" ] && echo matches') == "matches\n")
    new.until("the Applications are synced", lambda: is_synced(new, "db") and is_synced(new, "init"))
    check(passwords(new) == generated and not jobs(new), "the Secrets match the data, and no install hook has run")


old = Site(hub, "oslo", hub.token("oslo"), *s3.flags, *PASSPHRASE, node=True)
hub.sees("oslo", "Healthy")
first = sell(old, "yesterday")
old.must("POST", SCHEDULE % ("shop", ""), schedule(schedule="@every 3s"))
await_backup(old, old.until)
last = status(old)["backups"][0]
hub.until("the hub knows of the backup", lambda: "lastSuccessTime" in str(hub.status("oslo").get("backups")))
old.lose_power()

hub.do("reset", "oslo")
new = Site(hub, "oslo", hub.token("oslo"), "--node-name", "spare", node=True)
second = sell(new, "today")
check(len(first) == 2 and all(first[name] != second[name] for name in first), "without the bucket's settings, the machine generates new passwords")
new.until("an install hook waits for its node", lambda: jobs(new))
hub.until("the hub says that the backup is missing", lambda: "shop/data" in cause(hub.status("oslo"), "RestoreIncomplete").get("message", ""))
new.stop()
new.argv += [*s3.flags, *PASSPHRASE]
new.start()
new.must("POST", SCHEDULE % ("shop", ""), schedule(schedule="@daily", suspend=True))
new.until("the restore waits for the hook", lambda: "wait for the Job shop/wipe or delete it" in status(new).get("message", ""))
new.must("DELETE", "/apis/batch/v1/namespaces/shop/jobs/wipe?propagationPolicy=Background")
ADMISSION = "/apis/admissionregistration.k8s.io/v1/"
new.must("POST", ADMISSION + "validatingadmissionpolicies", {"metadata": {"name": "no-fresh-volume"}, "spec": {
    "matchConstraints": {"resourceRules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["pods"]}]},
    "validations": [{"expression": "object.spec.volumes.all(v, !has(v.persistentVolumeClaim) || v.persistentVolumeClaim.claimName == 'data')"}]}})
new.must("POST", ADMISSION + "validatingadmissionpolicybindings", {"metadata": {"name": "no-fresh-volume"}, "spec": {"policyName": "no-fresh-volume", "validationActions": ["Deny"]}})
restore(last)
new.until("a restore fails after the passwords have changed",
          lambda: "cannot create the helper pod" in status(new).get("message", "") and passwords(new) == first)
restore("none")
new.until("it is given up", lambda: status(new).get("handledRestore") == "none")
new.must("DELETE", ADMISSION + "validatingadmissionpolicybindings/no-fresh-volume")
expect("today", second)
restore(last)
expect("yesterday", first)
new.until("the restore has ended", lambda: status(new).get("handledRestore") == last)
hub.until("a Secret that no Application manages is reported", lambda: "by-hand" in cause(hub.status("oslo"), "RestoreIncomplete").get("message", ""))
replaced = new.until("the replaced data is listed", lambda: [name for name in status(new)["backups"] if name.endswith("_replaced")])[0]
new.must("DELETE", SECRETS + "/by-hand")
restore(None)
new.until("the request is forgotten", lambda: "handledRestore" not in status(new))
restore(last)
hub.until("deleting it and repeating the restore ends the cause", lambda: not cause(hub.status("oslo"), "RestoreIncomplete"))
expect("yesterday", first)

hub.push({"db/templates/menu.yaml": "{apiVersion: v1, kind: ConfigMap, metadata: {name: menu}}"})
hub.reaches("Complete")
check(passwords(new) == first, "an upgrade keeps the passwords")
restore(replaced)
expect("today", second)
new.until("the restore has ended", lambda: status(new).get("handledRestore") == replaced)
accept_gaps(hub, new, "Secrets differ from the backup: by-hand")
hub.sees("oslo", "Healthy")

new.must("DELETE", SCHEDULE % ("shop", "nightly"))
hub.until("the hub knows of claims without a backup", lambda: hub.status("oslo").get("namespacesWithoutBackups") == ["shop"])
new.lose_power()
hub.do("reset", "oslo")
accept_gaps(hub, Site(hub, "oslo", hub.token("oslo")), "the claims in namespace shop had no backup")
done()
