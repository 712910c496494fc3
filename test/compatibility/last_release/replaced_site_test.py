#!/usr/bin/env python3
"""This version replaces a site of the last release ($LAST), whose backups have no release records.

The hub stays at the last release, so it does not tell the site which namespaces have schedules."""
import json
import os

from compatibility.machines import CURRENT, skerry, start_hub
from e2e.delivery.fleet.releases import APPLICATIONS, await_backup, chart, decide, documents, is_undecided, items, job, jobs, manifest, passwords
from e2e.delivery.gitops.git_server import GitServer
from e2e.ops.backup.s3_server import S3
from lib import IP, Lan, check, done, temp_dir

LAST = os.environ["LAST"]
SECRETS = "/api/v1/namespaces/shop/secrets"


def layout(*more):
    names = ["site", "hook", "brief", *more]
    return {"fleet.yaml": json.dumps({"applications": [
        *({"name": name, "path": name, "targetNamespace": name if name == "far" else "shop"} for name in names),
        {"name": "backup", "path": "backup", "targetNamespace": "shop", "dependsOn": ["site"]}]})}


def start_site(name, executable):
    return lan.machine(name).run("server", "--hub", f"https://{hub.host}:7443", "--hub-token", skerry(hub, "hub", "token", "create", "oslo"),
                                 "--site-name", "oslo", "--hub-heartbeat", "1s", "--gitops-kinds", "argo-cd", *s3.flags,
                                 "--s3-passphrase", "kept at head office", executable=executable)


def reported():
    return hub.must("GET", "/apis/skerry.io/v1/sites/oslo").get("status", {})


def restore_gap(site):
    report = json.loads(site.skerry("status", "-o", "json", "--timeout", "30s").stdout)
    return "".join(one["message"] for one in report["cluster"]["findings"] if one["reason"] == "RestoreIncomplete")


def push(files):
    revision = git.commit(files)[:12]
    hub.patch("/apis/skerry.io/v1/namespaces/kube-system/sources/gitops", {"metadata": {"annotations": {"skerry.io/sync": revision}}})
    lan.until("the commit is offered", lambda: reported()["offer"]["revision"] == revision)


def settle(site, count):
    lan.until("all Applications are synced",
              lambda: [one.get("status", {}).get("phase") for one in site.ask("GET", APPLICATIONS)[1].get("items", [])] == ["Synced"] * count)
    lan.until("the site is healthy", lambda: reported().get("state") == "Healthy")


lan = Lan()
s3, git, remote = S3(IP, temp_dir()), GitServer(temp_dir(), IP), GitServer(temp_dir(), IP)
remote.commit(chart("argo"))
ARGO = manifest("argoproj.io/v1alpha1", "Application", "argo", project="default", source={"repoURL": remote.url(), "path": "argo"},
                destination={"server": "https://kubernetes.default.svc", "namespace": "shop"},
                syncPolicy={"automated": {"selfHeal": True}, "syncOptions": ["CreateNamespace=true"]})
HOOK = job("wipe", "post-install")
HOOK["metadata"]["annotations"]["helm.sh/hook-delete-policy"] = "hook-succeeded"
git.commit({**layout(), **chart("site"), "site/templates/brief.yaml": documents(job("site-brief", ttlSecondsAfterFinished=3)),
            "site/templates/map.yaml": documents(manifest("v1", "ConfigMap", "filled") | {"data": {"version": "{{ .Chart.Version }}", "flag": "on"}}),
            "hook/job.yaml": documents(HOOK),
            "brief/job.yaml": documents(job("brief", ttlSecondsAfterFinished=3)),
            "backup/schedule.yaml": documents(manifest("skerry.io/v1", "BackupSchedule", "nightly", schedule="@every 2s"))})
hub = start_hub(lan, LAST, git.url())
old = start_site("old", LAST)
settle(old, 4)
ARGO_PATH = "/apis/argoproj.io/v1alpha1/namespaces/kube-system/applications"
old.must("POST", ARGO_PATH, ARGO)
settle(old, 5)
generated = passwords(old)
FILLED = "/api/v1/namespaces/shop/configmaps/filled"
old.patch(FILLED, {"data": {"id": "7"}})
lan.until("two Applications have left no object", lambda: not jobs(old) & {"wipe", "brief", "site-brief"})
await_backup(old, lan.until)
old.stop()
skerry(hub, "hub", "reset", "oslo")

push({**layout("added", "seed"), **chart("site", "2"), **chart("added"), "seed/job.yaml": documents(job("seed", "post-install"))})
new = start_site("new", CURRENT)
lan.until("Argo CD's kinds are served", lambda: new.ask("POST", ARGO_PATH, ARGO)[0] == 201)
lan.until("Applications that may have run wait for a decision", lambda: all(is_undecided(new, name) for name in ("hook", "brief", "seed")))
lan.until("the hub shows the remedy", lambda: reported().get("state") == "Progressing" and "install-hooks=skip or =run" in reported().get("message", ""))
for application, choice in {"hook": "skip", "brief": "skip", "seed": "run"}.items():
    decide(new, application, choice)
settle(new, 7)
ran = jobs(new) | {one["involvedObject"]["name"] for one in items(new, "/api/v1/namespaces/shop/events?fieldSelector=involvedObject.kind=Job").values()}
check(ran == {"site-upgrade", "argo-upgrade", "added-install", "added-once", "seed"}, f"only the new Applications are installed: {ran}")
check(len(generated) == 2 and generated.items() <= passwords(new).items(), "the charts have the same passwords")
check(new.must("GET", FILLED)["data"] == {"id": "7", "version": "2.0.0", "flag": "on"}, "a key that a program wrote is back, and the others follow Git")
check("site-v1" in items(new, SECRETS), "a Secret that Git has removed stays, because such a backup does not say whether it was being kept")

push({"site/templates/map.yaml": documents(manifest("v1", "ConfigMap", "filled"))})
lan.until("a commit removes only the keys that Git had", lambda: new.must("GET", FILLED).get("data") == {"id": "7"})
remote.commit(chart("argo", "2"))
new.patch(ARGO_PATH + "/argo", {"metadata": {"annotations": {"argocd.argoproj.io/refresh": "normal"}}})
lan.until("a later commit removes a key of a restored Secret", lambda: list(items(new, SECRETS)["argo-keys"]["data"]) == ["key2"])

CLAIM = manifest("v1", "PersistentVolumeClaim", "data", accessModes=["ReadWriteOnce"], resources={"requests": {"storage": "1Mi"}})
for namespace in "shop", "default":
    new.must("POST", f"/api/v1/namespaces/{namespace}/persistentvolumeclaims", CLAIM)
gap = lan.until("a claim outside the restored namespace is reported", lambda: restore_gap(new))
check(gap.endswith("`: default/data"), "and no other: " + gap)
lan.until("the hub shows it", lambda: "default/data" in str(reported().get("causes")))
new.kubectl(*gap.split("`")[1].split()[1:], client=(*new.inside, CURRENT, "kubectl"))
lan.until("the remedy ends the cause", lambda: not restore_gap(new) and not reported().get("causes"))

for record in items(new, "/api/v1/namespaces/kube-system/secrets?labelSelector=skerry.io/restored-release"):
    new.patch("/api/v1/namespaces/kube-system/secrets/" + record, {"metadata": {"annotations": {"skerry.io/restored-at": "2020-01-01T00:00:00Z"}}})
await_backup(new, lan.until)
push({**layout("added", "seed", "far"), "far/job.yaml": documents(job("far", "post-install"))})
lan.until("the question does not expire, and covers other namespaces", lambda: is_undecided(new, "far"))
new.must("DELETE", "/api/v1/namespaces/kube-system/configmaps?labelSelector=skerry.io/restore-state")
lan.until("it ends when a user declares the replacement complete", lambda: jobs(new, "far"))
done()
