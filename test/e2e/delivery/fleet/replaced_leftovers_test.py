#!/usr/bin/env python3
"""A replaced site runs recurring hooks unasked, reports backups that nothing restores, and restores without GitOps."""
import json

from fleet import Hub, Site
from backups import PASSPHRASE, SCHEDULE, accept_gaps, schedule, status
from e2e.ops.backup.s3_server import S3
from health import cause
from lib import IP, check, done, temp_dir
from releases import await_backup, decide, documents, is_synced, is_undecided, items, job, jobs, manifest

BRANCH = "{{ if .Release.IsInstall }}wipe{{ else }}migrate{{ end }}"


def chart_with_hook(name, argument="migrate", script="migrate"):
    hook = job("setup", "post-install,post-upgrade")
    hook["spec"]["template"]["spec"]["containers"] = [{"name": "main", "image": "none", "args": [argument], "envFrom": [{"configMapRef": {"name": "script"}}]}]
    maps = [manifest("v1", "ConfigMap", key) | {"data": {"text": text}} for key, text in (("script", script), ("unrelated", BRANCH))]
    return {name + "/Chart.yaml": json.dumps({"apiVersion": "v2", "name": name, "version": "1.0.0"}), name + "/templates/all.yaml": documents(hook, *maps)}


def gap():
    return cause(hub.status("oslo"), "RestoreIncomplete").get("message", "")


RECURRING, BRANCHING, BY_HAND = ("same", "plain"), ("argument", "script"), ("dropped", "manual", "used")
hub = Hub({"fleet.yaml": json.dumps({"applications": [{"name": name, "path": name, "targetNamespace": name} for name in ("shop", "used", *RECURRING, *BRANCHING)]}),
           "shop/schedule.yaml": documents(schedule(schedule="@every 2s")), "plain/job.yaml": documents(job("setup", "pre-install,pre-upgrade")),
           "used/job.yaml": documents(job("seed")),
           **chart_with_hook("same"), **chart_with_hook("argument", argument=BRANCH), **chart_with_hook("script", script=BRANCH)})
s3 = S3(IP, temp_dir())
old = Site(hub, "oslo", hub.token("oslo"), *s3.flags, *PASSPHRASE)
hub.sees("oslo", "Healthy")
old.namespace("dropped")
old.namespace("manual")
for ns in BY_HAND:
    old.must("POST", f"/api/v1/namespaces/{ns}/secrets", manifest("v1", "Secret", "key"))
    old.must("POST", SCHEDULE % (ns, ""), schedule(schedule="@every 2s"))
old.until("the schedules that were made by hand have backups", lambda: all(status(old, ns).get("backups") for ns in BY_HAND))
await_backup(old, old.until)
old.kill()
hub.do("reset", "oslo")

new = Site(hub, "oslo", hub.token("oslo"), *s3.flags, *PASSPHRASE)
new.until("hooks that every upgrade runs need no answer", lambda: all(jobs(new, name) and is_synced(new, name) for name in RECURRING))
new.until("those that do more at an installation wait", lambda: all(is_undecided(new, name) for name in BRANCHING))
accept_gaps(hub, new, "in namespace used, BackupSchedules have to be created again: nightly")
hub.sees("oslo", "Progressing", "install-hooks=skip or =run")
for application in BRANCHING:
    decide(new, application, "skip")
hub.until("the namespaces that no application uses are reported", lambda: gap().endswith(": dropped, manual"))
check("wipe" not in json.dumps([new.must("GET", "/apis/batch/v1/namespaces/argument/jobs/setup"),
                               new.must("GET", "/api/v1/namespaces/script/configmaps/script")]), "the skipped charts are upgraded")

new.namespace("manual")
new.must("POST", SCHEDULE % ("manual", ""), schedule(schedule="@daily"))
hub.until("a schedule takes its namespace off the list", lambda: gap().endswith(": dropped"))
check("key" in items(new, "/api/v1/namespaces/manual/secrets"), "and has restored it")
accept_gaps(hub, new, "Namespaces with backups are not restored")
hub.sees("oslo", "Healthy")

new.stop()
for flag in ("--hub", "--hub-token", "--hub-heartbeat", "--site-name"):
    at = new.argv.index(flag)
    del new.argv[at:at + 2]
new.argv += ["--disable", "gitops"]
new.start()
new.namespace("dropped")
new.must("POST", SCHEDULE % ("dropped", ""), schedule(schedule="@daily"))
new.until("without GitOps, leftover Applications do not block a restore", lambda: status(new, "dropped").get("restoredFrom"))
done()
