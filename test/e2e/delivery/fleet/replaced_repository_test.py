#!/usr/bin/env python3
"""A site with a Flux and Argo CD repository, which has no fleet.yaml, is replaced twice."""
import json

from fleet import Hub, Site, config_map
from backups import PASSPHRASE, schedule
from e2e.ops.backup.s3_server import S3
from lib import IP, check, done, temp_dir
from releases import await_backup, chart, documents, items, job, jobs, passwords
from remote_charts import manifest

OWN = {"kind": "GitRepository", "name": "flux-system", "namespace": "flux-system"}


def kustomization(name, **spec):
    return manifest("Kustomization", "flux-system/" + name, path=name, prune=True, wait=True, sourceRef=OWN, targetNamespace="shop", **spec)


def new_machine():
    new = Site(hub, "oslo", hub.token("oslo"), *s3.flags, *PASSPHRASE)
    hub.sees("oslo", "Healthy")
    check(set(items(new, "/apis/apps/v1/namespaces/shop/deployments")) == {"flux", "argo"}, "the site is healthy only with its workloads")
    return new


hub = Hub({"kustomization.yaml": "{resources: [root.yaml]}", "root.yaml": config_map("menu", "soup")})
s3 = S3(IP, temp_dir())
ROOT = [json.dumps({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}}),
        kustomization("apps"), kustomization("backup", dependsOn=[{"name": "apps"}]),
        manifest("Application", "argocd/argo", project="default", source={"repoURL": hub.git.url(), "path": "argo"},
                 destination={"server": "https://kubernetes.default.svc", "namespace": "shop"}, syncPolicy={"automated": {"prune": True}})]
hub.push({"root.yaml": "\n---\n".join(ROOT), **chart("flux"), **chart("argo"), "backup/schedule.yaml": documents(schedule(schedule="@every 2s")),
          "apps/job.yaml": documents(job("seed")), "apps/flux.yaml": manifest("HelmRelease", "shop/flux", chart={"spec": {"chart": "flux", "sourceRef": OWN}})})
hub.reaches("Complete")
site = new_machine()
generated = passwords(site)
check(len(generated) == 2 and jobs(site) >= {"flux-install", "argo-install", "seed"}, "the first machine installs")
for _ in range(2):
    await_backup(site, site.until)
    site.kill()
    hub.sees("oslo", "Offline")
    hub.do("reset", "oslo")
    site = new_machine()
    check(not jobs(site) and passwords(site) == generated, f"its replacement runs no Job, and has the same passwords: {jobs(site)}")
done()
