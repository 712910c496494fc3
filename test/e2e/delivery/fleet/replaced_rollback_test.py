#!/usr/bin/env python3
"""A machine is replaced before or after an abort. The rollback repeats no Job or migration of the former machine unasked."""
import base64
import json
import re

from fleet import Hub, Site
from backups import PASSPHRASE, SCHEDULE, accept_gaps, kubectl, schedule, status
from e2e.ops.backup.s3_server import S3
from lib import IP, check, done, temp_dir
from releases import APPLICATIONS, await_backup, decide, documents, is_synced, is_undecided, items, job, jobs, manifest

MAPS = "/api/v1/namespaces/shop/configmaps"
UNDO = job("undo", "pre-rollback")
WRITTEN = {"data": {"id": "7"}, "binaryData": {"key": "AAE="}}


def layout(soak, *more):
    return {"fleet.yaml": json.dumps({
        "applications": [{"name": name, "path": name, "targetNamespace": name if name in ("far", "gone") else "shop",
                          "drift": "Report", "dependsOn": [] if name == "first" else ["first"]} for name in ("first", "db", "far", "near", *more)],
        "rollout": {"waves": [{"name": "all", "soak": soak}]}})}


def version(number):
    def seed(name):
        return [job(name)] if number == 1 else []
    return {"db/a.yaml": documents(schedule(schedule="@every 2s"), manifest("v1", "ConfigMap", "db") | {"data": {f"v{number}": ""}},
                                   job("migrate", "pre-upgrade"), UNDO, *seed("seed")),
            "near/a.yaml": documents(manifest("v1", "ConfigMap", "near"), *seed("near")),
            "far/a.yaml": documents(manifest("v1", "ConfigMap", "far"), *seed("far"))}


def new_machine():
    return Site(hub, "oslo", hub.token("oslo"), *s3.flags, *PASSPHRASE)


def await_revision(revision):
    hub.until("the site is healthy", lambda: {"revision": revision, "health": "Healthy"}.items() <= hub.status("oslo").items())


def upgrade_and_fail(soak):
    hub.push(layout(soak) | version(2))
    await_revision(hub.revision)
    site.until("an application is removed", lambda: "gone" not in items(site, APPLICATIONS))
    await_backup(site, site.until)
    site.kill()
    hub.do("reset", "oslo")


def answer(application, choice):
    question = site.until(application + " asks", lambda: re.search(r"with (\S+)=skip(-\w+) or", json.dumps(items(site, APPLICATIONS).get(application))))
    check(application not in jobs(site) | jobs(site, "far"), "before its Job runs")
    site.patch(f"{APPLICATIONS}/{application}", {"metadata": {"annotations": {question[1]: choice + question[2]}}})


def skip_installations(*applications):
    for name in applications:
        site.until(name + " waits for a decision", lambda name=name: is_undecided(site, name))
        decide(site, name, "skip")


hub = Hub({**layout("0s", "gone"), **version(1), "first/a.yaml": documents(manifest("v1", "ConfigMap", "first") | {"data": {"id": ""}}),
           "gone/a.yaml": documents(job("gone"))})
s3 = S3(IP, temp_dir())
site = new_machine()
hub.sees("oslo", "Healthy")
hub.reaches("Complete")
FIRST = hub.revision
for config_map in "first", "db":
    site.patch(f"{MAPS}/{config_map}", WRITTEN)

upgrade_and_fail("1h")
site = new_machine()
site.until("the replacement has the commit", lambda: all(is_synced(site, name) for name in ("db", "far", "near")))
decide(site, "near", "run")  # That answers another question.
kubectl(site, "-n", "kube-system", "delete", "configmaps", "-l", "skerry.io/restore-state")  # So does this.
hub.do("abort")
answer("near", "skip")
answer("far", "run")
skip_installations("gone")
await_revision(FIRST)
check((jobs(site), jobs(site, "far"), jobs(site, "gone")) == ({"undo"}, {"far"}, set()), f"only the rollback hook and the chosen Job run: {jobs(site)}")

UNDO["spec"] |= {"completions": 1, "activeDeadlineSeconds": 1}
hub.push(layout("0s", "gone") | version(1))
hub.until("a commit makes the rollback hook fail", lambda: {"revision": hub.revision, "state": "Complete"}.items() <= hub.status().items())
upgrade_and_fail("2h")
hub.do("abort")
site = new_machine()
skip_installations("near", "far", "gone")
site.until("a machine that starts after the abort rolls back too, and reports the hook",
           lambda: "RollbackIncomplete" in json.dumps(items(site, APPLICATIONS).get("db")))
check(jobs(site) == {"undo"}, f"with only the rollback hook: {jobs(site)}")
maps = items(site, MAPS)
records = items(site, "/api/v1/namespaces/kube-system/secrets?labelSelector=skerry.io/restored-release").values()
saved = next(one for one in records if one["metadata"]["annotations"]["skerry.io/restored-release"] == "kube-system/db")
check(len(json.loads(base64.b64decode(saved["data"]["shop"]))["applied"]) == 6, "the backup has two digests for each release since the first rollback")
check(WRITTEN.items() <= maps["first"].items(), "a ConfigMap that is created before the restore gets a program's keys back")
check(maps["db"]["data"] == {"id": "7", "v1": ""}, f"so does a restored one, whose other keys follow Git: {maps['db']}")

hub.push(layout("0s") | version(2))
hub.until("the commit is rolled out after all", lambda: {"revision": hub.revision, "state": "Complete"}.items() <= hub.status().items())
await_revision(hub.revision)
site.patch(f"{MAPS}/first", {"data": {"id": "8"}})
await_backup(site, site.until)
site.kill()
hub.kubectl("delete", "site", "oslo")
hub.push(version(1) | {"first/a.yaml": documents(manifest("v1", "ConfigMap", "first") | {"data": {"id": "from Git"}})})
hub.reaches("Complete")
site = new_machine()
answer("db", "skip")
site.until("a machine starts after a revert in Git", lambda: is_synced(site, "db"))
check(jobs(site) == {"migrate"}, f"that is an upgrade, but the Job has run on this data: {jobs(site)}")
hub.until("a key that differs from the backup is reported", lambda: "ConfigMaps lack keys of the backup: first" in str(hub.status("oslo")))
check(items(site, MAPS)["first"]["data"] == {"id": "from Git"}, "and keeps the newer value")
site.patch(f"{MAPS}/db", {"data": {"id": "written again"}})
site.patch(SCHEDULE % ("shop", "nightly"), {"metadata": {"annotations": {"skerry.io/restore": status(site)["restoredFrom"]}}})
site.until("a late restore ends", lambda: status(site).get("handledRestore"))
accept_gaps(hub, site, "ConfigMaps lack keys of the backup: db, first")
done()
