#!/usr/bin/env python3
"""An abort repeats no migration of Argo CD or Flux, even if the machine is replaced. Only a Job that Argo CD has pruned may run again."""
import json

from fleet import Hub, Site
from backups import PASSPHRASE, schedule
from e2e.ops.backup.s3_server import S3
from lib import IP, check, done, temp_dir
from releases import await_backup, documents, items, job, jobs, manifest
from remote_charts import manifest as definition

OWN = {"kind": "GitRepository", "name": "flux-system", "namespace": "flux-system"}


def layout(soak):
    return {"fleet.yaml": json.dumps({"clusters": [{"path": "root"}], "rollout": {"waves": [{"name": "all", "soak": soak}]}})}


def version(number):
    def objects(tool, hook=""):
        migration = job(f"{tool}-migrate-{number}", hook)
        migration["metadata"]["annotations"]["argocd.argoproj.io/hook"] = "PreSync"
        return migration, manifest("v1", "ConfigMap", tool) | {"data": {"version": str(number)}}
    return {"argo/a.yaml": documents(*objects("argo"), job("seed"), job(f"load-{number}")),
            "flux/Chart.yaml": f"{{apiVersion: v2, name: till, version: {number}.0.0}}",
            "flux/templates/a.yaml": documents(*objects("flux", "pre-install,pre-upgrade"), job("undo", "pre-rollback"))}


def new_machine():
    return Site(hub, "oslo", hub.token("oslo"), *s3.flags, *PASSPHRASE)


def await_version(number, revision):
    def versions():
        return [one["data"].get("version") for one in items(site, "/api/v1/namespaces/shop/configmaps").values()]
    hub.until(f"version {number} is healthy", lambda: versions().count(str(number)) == 2
              and {"revision": revision, "health": "Healthy"}.items() <= hub.status("oslo").items())


def upgrade(number):
    hub.push(layout("1h") | version(number))
    await_version(number, hub.revision)


def lose_machine():
    await_backup(site, site.until)
    site.kill()
    hub.do("reset", "oslo")


def runs():
    return {(name, one["metadata"]["uid"]) for name, one in items(site, "/apis/batch/v1/namespaces/shop/jobs").items()}


nightly = schedule(schedule="@every 2s")
nightly["metadata"]["namespace"] = "shop"
hub = Hub(layout("0s") | {"root/a.yaml": documents(manifest("v1", "Namespace", "shop"), nightly)})
s3 = S3(IP, temp_dir())
site = new_machine()
hub.sees("oslo", "Healthy")
hub.push(version(1) | {
    "root/flux.yaml": definition("HelmRelease", "shop/flux", chart={"spec": {"chart": "flux", "sourceRef": OWN}}),
    "root/argo.yaml": definition("Application", "argocd/argo", project="default", source={"repoURL": hub.git.url(), "path": "argo"},
                                 destination={"server": "https://kubernetes.default.svc", "namespace": "shop"}, syncPolicy={"automated": {"prune": True}})})
hub.reaches("Complete")
FIRST = hub.revision

upgrade(2)
before = runs()
hub.do("abort")
await_version(1, FIRST)
ran = {name for name, _ in runs() - before}
check(ran == {"undo", "load-1"}, f"on one machine, no migration runs, and Argo CD creates the pruned Job again: {ran}")

upgrade(3)
lose_machine()
site = new_machine()
await_version(3, hub.revision)
check(not jobs(site), f"a replacement runs nothing: {jobs(site)}")
hub.do("abort")
await_version(1, FIRST)
check(jobs(site) == {"undo"}, f"an abort runs only the rollback hook there: {jobs(site)}")

upgrade(4)
check(jobs(site) - {"undo"} == {"argo-migrate-4", "flux-migrate-4", "load-4"}, f"the next upgrade runs what is new: {jobs(site)}")
lose_machine()
hub.do("abort")
site = new_machine()
await_version(1, FIRST)
check(jobs(site) == {"undo"}, f"a machine that starts after the abort runs only the rollback hook: {jobs(site)}")
done()
