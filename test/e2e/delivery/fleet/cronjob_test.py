#!/usr/bin/env python3
"""A failing CronJob is a cause until a run succeeds, although its Jobs are deleted. The hub also says what a site waits for."""
import json
import shlex

from fleet import Hub, Site, config_map
from health import cause, deployment
from lib import SKERRY, check, done, sh

BATCH = "/apis/batch/v1/namespaces/default/"
PODS = "/api/v1/namespaces/default/pods"


def findings():
    report = json.loads(sh(*site.inside, SKERRY, "status", "-o", "json", "--timeout", "30s", *site.own, check=False).stdout)
    return {finding["reason"]: finding for finding in report["cluster"]["findings"]}


def start_run():
    """The controller makes up for the last run that it has missed."""
    site.patch(BATCH + "cronjobs/export/status", {"status": {"lastScheduleTime": "2020-01-01T00:00:00Z"}})
    return hub.until("a run starts", lambda: site.must("GET", PODS)["items"])[0]["metadata"]["name"]


def end_run(pod, phase):
    """The site has no node, so the test reports the result."""
    site.patch(f"{PODS}/{pod}/status", {"status": {"phase": phase}})
    hub.until("the TTL deletes the Job", lambda: not site.must("GET", BATCH + "jobs")["items"] + site.must("GET", PODS)["items"])


hub = Hub({"fleet.yaml": json.dumps({"applications": [{"name": "menu", "path": "menu"}]}), "menu/a.yaml": config_map("menu", "soup")})
site = Site(hub, "shop", hub.token("shop"))
hub.sees("shop", "Healthy")
template = {"spec": {"restartPolicy": "Never", "schedulerName": "none", "containers": [{"name": "main", "image": "export:1"}]}}
site.must("POST", BATCH + "cronjobs", {"metadata": {"name": "export"}, "spec": {
    "schedule": "0 0 29 2 *", "jobTemplate": {"spec": {"backoffLimit": 0, "ttlSecondsAfterFinished": 0, "template": template}}}})

end_run(start_run(), "Failed")
hub.sees("shop", "Degraded", "CronJob default/export is failing, and has never succeeded")
check(cause(hub.status("shop"), "CronJobFailed").get("since") and hub.status("shop")["revisionHealth"] == "Healthy", "it does not stop rollouts")
hub.until("it is an alert", lambda: "CronJob default/export" in hub.do("alerts"))
finding = hub.until("status has the same cause", lambda: findings().get("CronJobFailed"))
check("export" in sh(*site.inside, SKERRY, *shlex.split(finding["command"])[1:]).stdout, "its command works")

running = start_run()
check("CronJobFailed" in findings(), "the cause lasts during the next run")
end_run(running, "Succeeded")
hub.sees("shop", "Healthy")
check(not findings(), "a success ends it")

QUOTAS = "/api/v1/namespaces/default/resourcequotas"
site.must("POST", QUOTAS, {"metadata": {"name": "jobs"}, "spec": {"hard": {"count/jobs.batch": "0"}}})
hub.until("the quota applies", lambda: site.must("GET", QUOTAS + "/jobs").get("status", {}).get("used"))
site.patch(BATCH + "cronjobs/export/status", {"status": {"lastScheduleTime": "2020-01-01T00:00:00Z"}})
hub.until("a run is rejected", lambda: "skerry.io/cronjob-rejected-run" in site.must("GET", BATCH + "cronjobs/export")["metadata"].get("annotations", {}))
site.patch(BATCH + "cronjobs/export", {"spec": {"startingDeadlineSeconds": 10}})
check("CronJobOverdue" in findings(), "it is still overdue after its deadline")
site.must("DELETE", QUOTAS + "/jobs")
site.patch(BATCH + "cronjobs/export", {"spec": {"startingDeadlineSeconds": None}})
hub.until("a run that starts ends that", lambda: "CronJobOverdue" not in findings())

hub.push({"menu/till.yaml": deployment("till", "true")})
hub.until("the hub names what the site waits for", lambda: "till" in hub.status("shop").get("message", ""))
done()
