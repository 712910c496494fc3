#!/usr/bin/env python3
"""A site is replaced during a rollout and after its abort. One application also has a namespace without backups.

The hub does not know of the schedule, because its chart renders it only in a cluster."""
import json

from fleet import Hub, Site
from backups import PASSPHRASE, accept_gaps, schedule
from e2e.ops.backup.s3_server import S3
from lib import IP, check, done, temp_dir
from releases import await_backup, chart, decide, documents, is_undecided, items, job, jobs, manifest, passwords


def in_namespace(ns, one):
    return one | {"metadata": one["metadata"] | {"namespace": ns}}


def new_machine():
    return Site(hub, "oslo", hub.token("oslo"), *s3.flags, *PASSPHRASE)


def replace(old, choice):
    await_backup(old, old.until)
    old.kill()
    hub.do("reset", "oslo")
    if choice == "skip":
        hub.do("abort")
    new = new_machine()
    hub.sees("oslo", "Progressing", "install-hooks=skip or =run")
    check(is_undecided(new, "wide") and not jobs(new, "default"), "an install hook outside the restored namespace waits for a decision")
    decide(new, "wide", choice)
    accept_gaps(hub, new, "the claims in namespace default had no backup")
    hub.until("the site is healthy", lambda: hub.status("oslo").get("health") == "Healthy")
    check(passwords(new) == generated, "the charts have the same passwords")
    return new


CLAIM = manifest("v1", "PersistentVolumeClaim", "cache", accessModes=["ReadWriteOnce"], resources={"requests": {"storage": "1Mi"}})
LAYOUT = {"applications": [{"name": "site", "path": "site", "targetNamespace": "shop"}, {"name": "wide", "path": "wide", "targetNamespace": "shop"},
                           {"name": "far", "path": "far", "dependsOn": ["site"]},
                           {"name": "backup", "path": "backup", "targetNamespace": "shop", "dependsOn": ["site"]}]}
hub = Hub({"fleet.yaml": json.dumps(LAYOUT), **chart("site"),
           "wide/all.yaml": documents(job("inside", "post-install"), in_namespace("default", job("outside", "post-install")),
                                      in_namespace("default", job("seed")), in_namespace("default", CLAIM)),
           "far/all.yaml": documents(manifest("v1", "ConfigMap", "far"), in_namespace("shop", job("far", "post-install"))),
           "backup/Chart.yaml": "{apiVersion: v2, name: backup, version: 1.0.0}",
           "backup/templates/all.yaml": '{{ if lookup "v1" "Namespace" "" "default" }}\n' + documents(schedule(schedule="@every 2s")) + "\n{{ end }}"})
s3 = S3(IP, temp_dir())
site = new_machine()
hub.sees("oslo", "Healthy")
generated = passwords(site)

hub.push({"fleet.yaml": json.dumps(LAYOUT | {"rollout": {"waves": [{"name": "all", "soak": "1h"}]}}), **chart("site", "2")})
hub.until("the site runs the next commit", lambda: {"revision": hub.revision, "state": "Healthy"}.items() <= hub.status("oslo").items())
site = replace(site, "run")
check((jobs(site), jobs(site, "default")) == (set(), {"outside", "seed"}), f"`run` runs no hook in the restored namespace: {jobs(site)}")

site = replace(site, "skip")
check(jobs(site) <= {"site-upgrade"} and not jobs(site, "default"), f"`skip` runs no install hook: {jobs(site)}")
check(set(items(site, "/api/v1/namespaces/shop/secrets")) & {"site-v1", "site-v2"} == {"site-v1"}, "after an abort, the site has the earlier commit")
done()
