#!/usr/bin/env python3
"""A late restore waits for the hooks and Jobs of other namespaces, even for a hook that is still being created."""
import json
import socket

from fleet import Hub, Site, config_map
from backups import PASSPHRASE, SCHEDULE, kubectl, schedule, status
from e2e.ops.backup.s3_server import S3
from git_server import GitServer
from health import cause
from lib import IP, check, done, temp_dir
from releases import APPLICATIONS, await_backup, documents, is_undecided, items, job, jobs, manifest

WEBHOOKS = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations"


def layout(*names):
    return {"fleet.yaml": json.dumps({"applications": [
        {"name": name, "path": name, "targetNamespace": "kube-system" if name == "flux" else name} for name in ("shop", *names)]})}


def endless(one):
    """The site has no node for its pod."""
    return documents(one | {"spec": one["spec"] | {"completions": 1}})


hub = Hub({**layout(), "shop/menu.yaml": config_map("menu", "soup"), "admin/job.yaml": documents(job("wipe", "post-install"))})
s3, remote = S3(IP, temp_dir()), GitServer(str(temp_dir()), address=IP)
remote.commit({"job.yaml": documents(job("seed"))})
hub.push({**layout("admin", "flux"), "flux/all.yaml": documents(
    manifest("source.toolkit.fluxcd.io/v1", "GitRepository", "seed", url=remote.url(), interval="1h", ref={"branch": "main"}),
    manifest("kustomize.toolkit.fluxcd.io/v1", "Kustomization", "seed", interval="1h", prune=True, targetNamespace="default",
             sourceRef={"kind": "GitRepository", "name": "seed"}))})
hub.reaches("Complete")
old = Site(hub, "oslo", hub.token("oslo"), *s3.flags, *PASSPHRASE)
hub.sees("oslo", "Healthy")
old.must("POST", SCHEDULE % ("shop", ""), schedule(schedule="@every 2s"))
await_backup(old, old.until)
old.kill()
hub.do("reset", "oslo")

remote.commit({"job.yaml": endless(job("seed"))})
hub.push({**layout("flux"), "admin/job.yaml": endless(job("wipe", "post-install"))})
hub.until("the next commit is offered", lambda: hub.status("oslo")["offer"]["revision"] == hub.revision)
s3.awake.clear()
new = Site(hub, "oslo", hub.token("oslo"), *s3.flags, *PASSPHRASE)
hub.until("a silent bucket is a cause", lambda: "has not listed its bucket" in cause(hub.status("oslo"), "NotChecked").get("message", ""))
kubectl(new, "-n", "kube-system", "delete", "configmap", "site-backups-found")
s3.awake.set()
hub.until("until a user gives up the search", lambda: not cause(hub.status("oslo"), "NotChecked"))
new.until("an Application that does not wait for its Job is installed", lambda: jobs(new, "default"))

webhook = socket.create_server((IP, 0))
webhook.settimeout(90)
new.must("POST", WEBHOOKS, {"metadata": {"name": "slow"}, "webhooks": [{
    "name": "slow.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"], "timeoutSeconds": 30, "failurePolicy": "Ignore",
    "clientConfig": {"url": "https://%s:%d/" % webhook.getsockname()}, "matchConditions": [{"name": "real", "expression": "!request.dryRun"}],
    "rules": [{"apiGroups": ["batch"], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["jobs"]}]}]})
hub.push(layout("admin", "flux"))
call = webhook.accept()[0]
new.must("POST", SCHEDULE % ("shop", ""), schedule(schedule="@daily"))
new.until("the restore has reached the other Applications, and waits for the one that is creating its hook",
          lambda: [name for name, one in items(new, APPLICATIONS).items() if "skerry.io/restore-barrier" in one["metadata"].get("annotations", {})] == ["admin"])
new.must("DELETE", "/apis/batch/v1/namespaces/default/jobs/seed?propagationPolicy=Background")
new.until("drift repair does not bring back a deleted Job", lambda: items(new, "/api/v1/events?fieldSelector=reason=JobSkipped"))
check(status(new)["state"] == "Restoring" and not jobs(new, "admin"), "the restore waits although no Job exists")
webhook.close()
call.close()
new.until("then it waits for the hook", lambda: "wait for the Job admin/wipe or delete it" in status(new).get("message", ""))
new.must("DELETE", "/apis/batch/v1/namespaces/admin/jobs/wipe?propagationPolicy=Background")
new.until("the namespace is restored", lambda: status(new).get("restoredFrom"))
new.until("the hook waits for a decision", lambda: is_undecided(new, "admin"))
check(not items(new, "/apis/batch/v1/jobs"), "no Job runs on the restored site")
done()
