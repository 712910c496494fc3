#!/usr/bin/env python3
"""A chart that was removed, moved or renamed finds its passwords again, and repeats no Job, also on a replacement machine."""
import json
import re

from fleet import Hub, Site
from backups import PASSPHRASE, SCHEDULE, accept_gaps, schedule
from e2e.ops.backup.s3_server import S3
from lib import IP, check, done, temp_dir
from releases import APPLICATIONS, SECRET, await_backup, decide, documents, is_synced, is_undecided, items, job, jobs, manifest, passwords

RELEASE = "{{ .Release.Name }}"
LOOKUP = SECRET.replace("randAlphaNum 16", "(lookup `v1` `Secret` .Release.Namespace .Release.Name | dig `data` `password` `bmV3` | b64dec)")
SETTINGS = "/api/v1/namespaces/shop/configmaps/settings"


def layout(*removed, **names):
    applications = [{"name": name, "path": name, "targetNamespace": "shop", "pruneLimit": "100%", "helm": {"releaseName": names.get(name, name)}}
                    for name in ("removed", "moved", "skip", "run", "share") if name not in removed]
    base = {"name": "base", "path": "base", "targetNamespace": "shop", "drift": "Report"}
    return {"fleet.yaml": json.dumps({"applications": [base, *applications], "rollout": {"waves": [{"name": "all", "soak": "0s"}]}})}


def chart(name, secret, *more):
    claim = manifest("v1", "PersistentVolumeClaim", RELEASE, accessModes=["ReadWriteOnce"], resources={"requests": {"storage": "1Mi"}})
    return {name + "/Chart.yaml": "{apiVersion: v2, name: till, version: 1.0.0}", name + "/templates/secret.yaml": secret,
            name + "/templates/a.yaml": documents(claim, *more)}


def new_machine():
    return Site(hub, "oslo", hub.token("oslo"), *s3.flags, *PASSPHRASE)


RUNS = job(RELEASE + "-seed"), job(RELEASE + "-init", "post-install")
FAR = job("far", "post-install")
FAR["metadata"]["namespace"] = "default"
MOUNTING = [{"name": "c", "image": "none", "volumeMounts": [{"name": "v", "mountPath": "/v"}]}]
SHARE = manifest("batch/v1", "CronJob", RELEASE, schedule="@daily", suspend=True, jobTemplate={"spec": {"template": {"spec": {
    "restartPolicy": "Never", "volumes": [{"name": "v", "nfs": {"server": "127.0.0.1", "path": "/shop"}}],
    "containers": MOUNTING}}}})
CACHE = manifest("apps/v1", "Deployment", RELEASE, replicas=0, selector={"matchLabels": {"a": "b"}}, template={"metadata": {"labels": {"a": "b"}}, "spec": {
    "volumes": [{"name": "v", "hostPath": {"path": "/cache/" + RELEASE}}], "containers": MOUNTING}})
hub = Hub(layout() | chart("removed", SECRET) | chart("moved", LOOKUP) | chart("skip", SECRET, *RUNS) | chart("run", SECRET, *RUNS, FAR)
          | chart("share", SECRET, SHARE, CACHE, RUNS[1])
          | {"base/a.yaml": documents(schedule(schedule="@every 2s"), manifest("v1", "ConfigMap", "settings") | {"data": {"id": "unset"}})})
s3 = S3(IP, temp_dir())
site = new_machine()
hub.sees("oslo", "Healthy")
site.patch(SETTINGS, {"data": {"id": "7"}})
generated = passwords(site)
kept = items(site, "/api/v1/namespaces/shop/secrets")["moved"]["metadata"]["uid"]

hub.push(layout("removed", moved="elsewhere"))
hub.reaches("Complete")
site.until("a chart is removed", lambda: "removed" not in items(site, APPLICATIONS))
check(items(site, "/api/v1/namespaces/shop/secrets")["moved"]["metadata"]["uid"] == kept, "a Secret that a moved chart looks up stays with its claim")
site.patch("/api/v1/namespaces/shop/secrets/moved", {"data": {"password": "b2xk"}})
await_backup(site, site.until)
site.kill()
hub.kubectl("delete", "site", "oslo")

hub.push(layout(skip="skip-2", run="run-2", share="share-2"))
hub.reaches("Complete")
site = new_machine()
site.until("a hook outside the backup needs an answer, which does not cover the move", lambda: is_undecided(site, "run"))
decide(site, "run", "run")
for choice in "skip", "run":
    question = site.until("a release that was renamed since the backup asks", lambda choice=choice: re.search(
        r"with (\S+)=skip(-\S+) or", json.dumps(items(site, APPLICATIONS).get(choice))))
    check(not jobs(site), "before anything runs")
    site.patch(f"{APPLICATIONS}/{choice}", {"metadata": {"annotations": {question[1]: choice + question[2]}}})
site.until("all are applied", lambda: all(is_synced(site, name) for name in ("base", "removed", "moved", "skip", "run", "share")))
check(jobs(site) == {"run-2-seed", "run-2-init"} and jobs(site, "default") == {"far"}, f"only what was chosen has run: {jobs(site)}")
site.until("the hook that a shared directory prevents is reported", lambda: items(site, "/api/v1/events?fieldSelector=reason=JobSkipped,involvedObject.name=share"))
check(passwords(site)["removed"] == generated["removed"], "the removed chart generates its former password")
check(passwords(site)["moved"] == {"password": "b2xk"}, "and the moved one finds its own")
check("elsewhere" in passwords(site), "and keeps that of the claim that it leaves")
accept_gaps(hub, site, "Git has replaced restored values in the ConfigMap settings")

hub.until("the hub knows of a backup", lambda: "lastSuccessTime" in str(hub.status("oslo").get("backups")))
site.kill()
hub.do("reset", "oslo")
s3 = S3(IP, temp_dir())
site = new_machine()
hub.until("a machine with a wrong bucket reports its empty claims", lambda: "claims are not restored" in str(hub.status("oslo").get("causes")))
site.until("its schedule has begun", lambda: is_synced(site, "base"))
site.patch(SCHEDULE % ("shop", "nightly"), {"metadata": {"annotations": {"skerry.io/restore": "none"}}})
hub.until("until the restore is declined", lambda: hub.status("oslo").get("health") == "Healthy")
done()
