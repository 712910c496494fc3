#!/usr/bin/env python3
"""A replaced site gets what the install hooks of its charts had left, although the charts have changed since the backup."""
from backups import PASSPHRASE, schedule, status
from e2e.delivery.fleet.tools import application, crd, hook, layout, path_of, placed, read
from e2e.delivery.gitops.applying import config_map, deployment, documents, job, resource
from e2e.ops.backup.s3_server import S3
from fleet import Hub, Site
from lib import IP, check, done, temp_dir

TOOLS = ["shop-ks", "shop-hr", "shop-argo", "shop-app"]
CLEAN_UP = resource("batch/v1", "CronJob", "clean-up", hook("post-install"), spec={"schedule": "@yearly", "jobTemplate": {"spec": job("any")["spec"]}})
LEFT = [deployment("db", notes=hook("pre-install"), replicas=0), CLEAN_UP, resource("example.com/v1", "Pool", "pool", hook("post-install"))]
ACTION = resource("example.com/v1", "PipelineRun", "seed", hook("post-install"))
ACCOUNT = "{{ if .Release.IsInstall }}\n" + documents(resource("v1", "ServiceAccount", "first", hook("pre-install")), deployment("first", notes=hook("pre-install"), replicas=0)) + "{{ end }}"


def files(text):
    found = {f"root/backup-{tool}.yaml": documents(placed(schedule(schedule="@every 3s"), tool)) for tool in TOOLS}
    for tool in TOOLS:
        found |= application(tool, [config_map("plain", text), config_map("filled", text, hook("pre-install")), deployment("web", replicas=0),
                                    deployment("cache", text, hook("pre-install"), replicas=0), *LEFT, ACTION], hub.git.url(), ACCOUNT if tool == "shop-hr" else "")
    return found


def start():
    return Site(hub, "oslo", hub.token("oslo"), *bucket.flags, *PASSPHRASE)


def missing(objects):
    return [(tool, one["kind"]) for tool in TOOLS for one in objects if not read(oslo, one["kind"], tool, one["metadata"]["name"])]


hub = Hub(layout() | {"root/kinds.yaml": documents(crd("Pool"), crd("PipelineRun"))})
bucket = S3(IP, temp_dir())
oslo = start()
hub.sees("oslo", "Healthy")
hub.push(files("installed"))
hub.reaches("Complete")
check(not missing([*LEFT, ACTION]), "the install hooks have run")
oslo.patch(path_of("ConfigMap", "shop-ks", "filled") + "?fieldManager=operator", {"data": {"token": "stored"}})
for tool in TOOLS:
    earlier = set(status(oslo, tool).get("backups", []))
    hub.until(tool + " is backed up", lambda tool=tool, earlier=earlier: len(set(status(oslo, tool).get("backups", [])) - earlier) > 1)

oslo.kill()
hub.do("reset", "oslo")
hub.push(files("changed"))
oslo = start()
hub.until("the new machine has the newest commit", lambda: all(read(oslo, "ConfigMap", tool, "plain").get("data") == {"value": "changed"} for tool in TOOLS))
hub.sees("oslo", "Healthy")
check(not missing(LEFT), f"it has the workloads and resources of the install hooks: {missing(LEFT)}")
check(len(missing([ACTION])) == len(TOOLS), "but repeats no action")
check(all(read(oslo, kind, "shop-hr", "first") for kind in ("ServiceAccount", "Deployment")), "hooks that only an installation renders come from the backup")
images = [read(oslo, "Deployment", tool, "cache")["spec"]["template"]["spec"]["containers"][0]["image"] for tool in ("shop-ks", "shop-argo", "shop-hr")]
check(images == ["changed", "changed", "installed"], f"each tool has the workload that the former machine would have now: {images}")
filled = read(oslo, "ConfigMap", "shop-ks", "filled")["data"]
check(filled == {"value": "changed", "token": "stored"}, f"a Kustomization's hook has its newest manifest and its restored values: {filled}")
done()
