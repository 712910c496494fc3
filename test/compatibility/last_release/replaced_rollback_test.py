#!/usr/bin/env python3
"""A backup of the last release ($LAST) does not say which Jobs have run, so the replacement asks before it rolls back."""
import json
import os
import re

from compatibility.machines import CURRENT, skerry, start_hub
from e2e.delivery.fleet.releases import APPLICATIONS, await_backup, documents, is_synced, job, jobs, manifest
from e2e.delivery.gitops.git_server import GitServer
from e2e.ops.backup.s3_server import S3
from lib import IP, Lan, check, done, temp_dir

CHOICES = ("skip", "run")  # Each is also the name of an application and of its Job.


def commit(soak, has_jobs):
    return git.commit({
        "fleet.yaml": json.dumps({"applications": [{"name": name, "path": name, "targetNamespace": "shop"} for name in ("backup", *CHOICES)],
                                  "rollout": {"waves": [{"name": "all", "soak": soak}]}}),
        "backup/a.yaml": documents(manifest("skerry.io/v1", "BackupSchedule", "nightly", schedule="@every 2s")),
        **{name + "/a.yaml": documents(manifest("v1", "Secret", name), *([job(name)] if has_jobs else [])) for name in CHOICES}})


def start_site(name, executable):
    return lan.machine(name).run("server", "--hub", f"https://{hub.host}:7443", "--hub-token", skerry(hub, "hub", "token", "create", "oslo"),
                                 "--site-name", "oslo", "--hub-heartbeat", "1s", *s3.flags, "--s3-passphrase", "kept at head office", executable=executable)


def reported():
    return hub.ask("GET", "/apis/skerry.io/v1/sites/oslo")[1].get("status", {})


lan = Lan()
s3, git = S3(IP, temp_dir()), GitServer(temp_dir(), IP)
first = commit("0s", True)[:12]
hub = start_hub(lan, CURRENT, git.url())
old = start_site("old", os.environ["LAST"])
lan.until("the first rollout ends", lambda: "'state': 'Healthy'" in str(reported()) and "Complete" in skerry(hub, "hub", "status"))
hub.patch("/apis/skerry.io/v1/namespaces/kube-system/sources/gitops", {"metadata": {"annotations": {"skerry.io/sync": commit("1h", False)}}})
lan.until("the next commit removes the Jobs", lambda: not jobs(old))
await_backup(old, lan.until)
old.stop()
skerry(hub, "hub", "abort")
lan.until("the rollback is offered", lambda: reported()["offer"]["revision"] == first)
skerry(hub, "hub", "reset", "oslo")

new = start_site("new", CURRENT)
for choice in CHOICES:
    path = f"{APPLICATIONS}/{choice}"
    question = lan.until("an application asks", lambda path=path: re.search(r"with (\S+)=skip(-\w+) or", str(new.ask("GET", path))))
    check(not jobs(new), "no Job has run")
    new.patch(path, {"metadata": {"annotations": {question[1]: choice + question[2]}}})
    lan.until("it follows the answer", lambda choice=choice: is_synced(new, choice))
check(jobs(new) == {"run"}, "only the chosen Job runs")
done()
