#!/usr/bin/env python3
"""A replaced site continues its releases: no install hook or completed Job runs again, and charts keep their passwords."""
import base64
import io
import json
import tarfile

from fleet import Hub, Site
from backups import PASSPHRASE, SCHEDULE, schedule, status
from e2e.ops.backup.s3_server import S3
from git_server import GitServer
from lib import IP, check, done, temp_dir
from releases import SECRET, await_backup, chart, documents, items, job, jobs, manifest, passwords

CHARTS = ["hub", "site", "k3s", "flux", "argo"]


def packed(files):
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w:gz") as tar:
        for path, text in files.items():
            entry = tarfile.TarInfo(path)
            entry.size = len(text)
            tar.addfile(entry, io.BytesIO(text.encode()))
    return base64.b64encode(out.getvalue()).decode()


def layout(hub_chart="hub"):
    """The schedule's application waits for a chart, which must wait for the restore all the same."""
    return json.dumps({"applications": [
        {"name": hub_chart, "path": "hub", "targetNamespace": "shop"}, {"name": "site", "path": "site", "targetNamespace": "shop"},
        {"name": "tools", "path": "tools", "targetNamespace": "kube-system"}, {"name": "other", "path": "other", "targetNamespace": "other"},
        {"name": hub_chart + "-pin", "path": "pin", "targetNamespace": "shop"},
        {"name": "backup", "path": "backup", "targetNamespace": "shop", "dependsOn": ["site"]}]})


def settle(site):
    def is_synced():
        applications = items(site, "/apis/skerry.io/v1/applications").values()
        return len(applications) >= 9 and all(one.get("status", {}).get("phase") == "Synced" for one in applications)
    site.until("all Applications are synced", is_synced)
    hub.sees("oslo", "Healthy")


def back_up_and_fail(site):
    await_backup(site, site.until)
    site.kill()
    hub.do("reset", "oslo")


def new_machine():
    return Site(hub, "oslo", hub.token("oslo"), *s3.flags, *PASSPHRASE)


INIT = job("init", "post-install")
INIT["metadata"]["annotations"]["skerry.io/install-hooks"] = "run"
hub = Hub({"fleet.yaml": json.dumps({"applications": [{"name": "other", "path": "other"}]}), "other/a.yaml": documents(INIT)})
s3 = S3(IP, temp_dir())
remote = GitServer(str(temp_dir()), address=IP)
remote.commit({**chart("flux"), **chart("argo")})
TOOLS = documents(
    manifest("helm.cattle.io/v1", "HelmChart", "k3s", chartContent=packed(chart("k3s")), targetNamespace="shop", createNamespace=True),
    manifest("source.toolkit.fluxcd.io/v1", "GitRepository", "charts", url=remote.url(), interval="1h", ref={"branch": "main"}),
    manifest("helm.toolkit.fluxcd.io/v2", "HelmRelease", "flux", interval="1h", targetNamespace="shop", releaseName="flux",
             install={"createNamespace": True}, chart={"spec": {"chart": "flux", "sourceRef": {"kind": "GitRepository", "name": "charts"}}}),
    manifest("argoproj.io/v1alpha1", "Application", "argo", project="default", source={"repoURL": remote.url(), "path": "argo"},
             destination={"server": "https://kubernetes.default.svc", "namespace": "shop"},
             syncPolicy={"automated": {"selfHeal": True, "prune": True}, "syncOptions": ["CreateNamespace=true"]}))
hub.push({"fleet.yaml": layout(), **chart("hub"), **chart("site"), "tools/all.yaml": TOOLS,
          "pin/Chart.yaml": "{apiVersion: v2, name: pin, version: 1.0.0}", "pin/templates/a.yaml": SECRET.replace("{{ .Release.Name }}", "pin"),
          "backup/all.yaml": documents(schedule(schedule="@every 2s"), job("brief", ttlSecondsAfterFinished=0))})
hub.reaches("Complete")

first = new_machine()
settle(first)
generated = passwords(first)
check(len(generated) == 5 and jobs(first) >= {name + end for name in CHARTS for end in ("-install", "-once")}, "the first machine installs")
first.until("its TTL deletes a Job", lambda: "brief" not in jobs(first))
back_up_and_fail(first)

s3.awake.clear()
second = new_machine()
second.until("a namespace without backups is installed anew", lambda: jobs(second, "other") == {"init"})
second.until("a chart waits for a schedule that is not applied yet", lambda: "backup to restore" in json.dumps(items(second, "/apis/skerry.io/v1/applications")))
second.kill()
s3.awake.set()
second.start()
settle(second)
check(not jobs(second), f"an interrupted replacement runs no hook and no completed Job: {jobs(second)}")
check(not items(second, "/api/v1/namespaces/shop/events?fieldSelector=involvedObject.name=brief"), "nor a Job that its TTL had deleted")
check(passwords(second) == generated, "the charts have the same passwords")
check(set(items(second, "/api/v1/namespaces/shop/serviceaccounts")) >= set(CHARTS), "the objects that install hooks leave are there")
check(len(items(second, "/api/v1/namespaces/shop/secrets?labelSelector=owner=helm,name=site")) == 2, "Helm's history continues")
check(list(items(second, SCHEDULE % ("shop", ""))) == ["nightly"] and status(second).get("restoredFrom"), "the schedule names the backup")
back_up_and_fail(second)

remote.commit(chart("argo", "2"))
hub.push({"fleet.yaml": layout("renamed"), **chart("hub", "2"), **chart("site", "2")})
hub.until("the next commit is offered", lambda: hub.status("oslo")["offer"]["revision"] == hub.revision)
third = new_machine()
settle(third)
check(jobs(third) == {"hub-upgrade", "site-upgrade", "argo-upgrade"},
      f"charts that have changed since the backup are upgraded, also under a new name: {jobs(third)}")
check(list(third.must("GET", "/api/v1/namespaces/shop/secrets/site-keys")["data"]) == ["key2"], "a restored Secret loses the key that Git has removed")
check(third.admin("GET", "/api/v1/namespaces/shop/secrets/site-v1")[0] == 404, "a restored Secret that Git has removed is pruned")
recorded = {one["metadata"]["labels"]["name"] for one in items(third, "/api/v1/namespaces/shop/secrets?labelSelector=owner=helm").values()}
check(recorded & {"hub-pin", "renamed-pin"} == {"renamed-pin"}, "Helm lists a renamed release only under its new name")
versions = items(third, "/apis/apps/v1/namespaces/shop/replicasets?labelSelector=app=site")
check(len(versions) == 2, "their upgrade hooks find the workloads of the backup")
check(passwords(third) == generated, "the passwords outlast a second replacement")

hub.push(chart("site", "3"))
hub.reaches("Complete")
check("site-once" not in jobs(third) and passwords(third) == generated, "a later upgrade keeps them, and repeats no Job")

CLAIM = manifest("v1", "PersistentVolumeClaim", "data", accessModes=["ReadWriteOnce"], resources={"requests": {"storage": "1Mi"}})
hub.push({"other/claim.yaml": documents(CLAIM)})
hub.reaches("Complete")
kept = [one for one in json.loads(layout("renamed"))["applications"] if one["name"] != "other"]
hub.push({"fleet.yaml": json.dumps({"applications": kept, "rollout": {"waves": [{"name": "all", "soak": "1h"}]}})})
third.until("a commit removes an application, but not its claim", lambda: "other" not in items(third, "/apis/skerry.io/v1/applications"))
third.must("DELETE", "/apis/batch/v1/namespaces/other/jobs?propagationPolicy=Background")
hub.do("abort")
third.until("the rollback brings it back", lambda: "other" in items(third, "/apis/skerry.io/v1/applications"))
settle(third)
check(not jobs(third, "other"), "without its install hook")

reused = json.loads(layout("renamed"))
reused["applications"].append({"name": "hub", "path": "fresh", "targetNamespace": "shop"})
hub.push({"fleet.yaml": json.dumps(reused), **chart("fresh")})
hub.reaches("Complete")
check("fresh-install" in jobs(third), "another application with the former name of the renamed one is installed")
done()
