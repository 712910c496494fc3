#!/usr/bin/env python3
"""The time zone of CronJobs that name none, and an annotation that Terraform removes."""
import os
from datetime import datetime, timedelta, timezone

from e2e.node.hosts.workloads import CORE, start
from lib import Server, check, done

os.environ["TZ"] = "Asia/Tokyo"
BATCH = "/apis/batch/v1/namespaces/default/"
server = Server(node=True)


def scheduled_time(name):
    """Of the run that a daily CronJob has missed."""
    server.kubectl("create", "cronjob", name, "--image=skerry.local/busybox:1", "--schedule=0 3 * * *", "--", "true")
    earlier = datetime.now(timezone.utc) - timedelta(days=2)
    server.patch(f"{BATCH}cronjobs/{name}/status", {"status": {"lastScheduleTime": earlier.strftime("%FT%TZ")}})
    jobs = server.until("it runs", lambda: [job for job in server.must("GET", BATCH + "jobs")["items"] if job["metadata"]["name"].startswith(name)])
    return datetime.fromtimestamp(60 * int(jobs[0]["metadata"]["name"].rpartition("-")[2]), timezone.utc).strftime("%H:%M")


check(scheduled_time("new") == "18:00", "a new cluster follows the server's zone")
server.must("POST", CORE + "persistentvolumeclaims", {"metadata": {"name": "data"}, "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "16Mi"}}}})
start(server, "till", container={"volumeMounts": [{"name": "data", "mountPath": "/data"}]}, volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}])
server.until("the claim has been told its directory", lambda: "skerry.io/data-shown-on" in server.kubectl("get", "pv", "-o", "yaml"))
server.kubectl("annotate", "pvc", "data", "skerry.io/data-")

server.kubectl("annotate", "namespace", "kube-system", "skerry.io/cron-time-zone-")  # Earlier releases do not set it.
server.stop()
server.start()
check(scheduled_time("existing") == "03:00", "an existing cluster keeps UTC")
server.stop()
server.argv += ["--cron-time-zone", "Asia/Kolkata"]
server.start()
check(scheduled_time("configured") == "21:30", "until the setting changes it")
server.until("the health checks are told", lambda: "cron-time-zone-in-use: Asia/Kolkata" in server.kubectl("get", "namespace", "kube-system", "-o", "yaml"))
check("skerry.io/data" not in server.must("GET", CORE + "persistentvolumeclaims/data")["metadata"]["annotations"], "an annotation that was removed from a claim stays away")
done()
