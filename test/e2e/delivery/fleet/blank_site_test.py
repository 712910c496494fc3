#!/usr/bin/env python3
"""Mistakes while a site's machine is replaced cost no backup: a wrong passphrase, and an old machine that starts again.

Charts keep the passwords that they have generated, whether the schedule is in their application or in one that they depend on."""
import json

from fleet import Hub, Site, config_map
from backups import PASSPHRASE, SCHEDULE, schedule, status
from e2e.ops.backup.s3_server import S3
from health import cause
from lib import IP, check, done, temp_dir

LAYOUT = {"applications": [{"name": "shop", "path": "shop", "targetNamespace": "default", "timeout": "5s"},
                           {"name": "till", "path": "till", "targetNamespace": "default", "dependsOn": ["shop"]}]}
SECRET = """{{- $found := lookup "v1" "Secret" .Release.Namespace .Release.Name }}
apiVersion: v1
kind: Secret
metadata: {name: {{ .Release.Name }}, labels: {app.kubernetes.io/managed-by: {{ .Release.Service }} }}
data:
  password: {{ if $found }}{{ $found.data.password }}{{ else }}{{ randAlphaNum 16 | b64enc }}{{ end }}
"""


def chart(name):
    return {name + "/Chart.yaml": json.dumps({"apiVersion": "v2", "name": name, "version": "1.0.0"}), name + "/templates/secret.yaml": SECRET}


def passwords(site):
    return [site.must("GET", "/api/v1/namespaces/default/secrets/" + name)["data"]["password"] for name in ("shop", "till")]


hub = Hub({"fleet.yaml": json.dumps(LAYOUT), **chart("shop"), **chart("till"), "shop/templates/menu.yaml": config_map("menu", "soup"),
           "shop/templates/backup.yaml": json.dumps(schedule(schedule="@every 2s", retention={"count": 1, "maxAge": "1s"}))})
s3 = S3(IP, temp_dir())


def stored():
    return {name: s3.objects.get(name) for name in s3.names("/sites/oslo/")}


def backs_up(site):
    """Waits for a backup that has begun after this call."""
    for _ in range(2):
        before = status(site, "default").get("lastSuccessTime")
        site.until("a backup is made", lambda before=before: status(site, "default").get("lastSuccessTime", before) != before)


old = Site(hub, "oslo", hub.token("oslo"), *s3.flags, *PASSPHRASE)
hub.sees("oslo", "Healthy")
old.must("POST", "/api/v1/namespaces/default/configmaps", json.loads(config_map("made-on-site", "prices")))
generated = passwords(old)
backs_up(old)
old.kill()
hub.sees("oslo", "Offline")
good = stored()

hub.do("reset", "oslo")
new = Site(hub, "oslo", hub.token("oslo"), *s3.flags, "--s3-passphrase", "a mistyped passphrase")
failed = hub.until("a wrong passphrase is reported", lambda: cause(hub.status("oslo"), "BackupFailed"))
check("passphrase" in failed["message"], failed["message"])
hub.until("the application times out", lambda: cause(hub.status("oslo"), "ApplicationFailed") or cause(hub.status("oslo"), "ApplicationRolledBack"))
check(stored() == good and new.text("menu") is None, "without starting, and without a change to the bucket")

new.stop()
new.argv[new.argv.index("--s3-passphrase") + 1] = PASSPHRASE[1]
new.start()
hub.do("retry", "oslo")
hub.sees("oslo", "Healthy")
check((new.text("made-on-site"), new.text("menu")) == ("prices", "soup"), "the right passphrase and a retry bring the site back")
check(passwords(new) == generated, "with the passwords that its charts had generated")
backs_up(new)

new.stop()
good = stored()
old.start()
old.until("the old machine finds that it was replaced", lambda: "another machine" in status(old, "default").get("message", ""))
check(stored() == good, "and neither adds nor deletes a backup")
old.patch(SCHEDULE % ("default", "nightly"), {"metadata": {"annotations": {"skerry.io/restore": "none"}}})
backs_up(old)
check(max(good) in stored(), "when it is told to keep its data, the other machine's last backup stays")
done()
