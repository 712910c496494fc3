#!/usr/bin/env python3
"""A site whose disk hangs or fails keeps sending heartbeats. Its hub, the alerts and `skerry status` name the datastore."""
import json
import shutil
import subprocess

from fleet import Hub, Site, config_map
from health import cause
from lib import SKERRY, check, done, sh, skip

if not shutil.which("strace"):
    skip("strace is not installed")


def status_reasons():
    report = json.loads(sh(*site.inside, SKERRY, "status", "-o", "json", "--timeout", "20s", *site.own, check=False).stdout)
    return [finding["reason"] for finding in report["cluster"]["findings"]]


def write_fails():
    return sh(SKERRY, "kubectl", "--kubeconfig", site.kubeconfig, "--server", f"https://{site.host}:6443", "--request-timeout=2s",
              "create", "-f", "-", check=False, input="{apiVersion: v1, kind: ConfigMap, metadata: {generateName: a}}").returncode != 0


hub = Hub({"fleet.yaml": json.dumps({"applications": [{"name": "menu", "path": "menu"}]}), "menu/a.yaml": config_map("menu", "soup")})
site = Site(hub, "shop", hub.token("shop"))
hub.sees("shop", "Healthy")
check(not write_fails(), "a write succeeds")

for fault, words in (("delay_enter=600s", "datastore does not respond"), ("error=EIO", "datastore fails")):
    tracer = subprocess.Popen(["strace", "-qq", "-f", "-o", "/dev/null", "-p", str(site.process.pid),
                               "-e", "trace=fsync,fdatasync", "-e", "inject=fsync,fdatasync:" + fault])
    try:
        hub.until("writes fail, and status names the datastore", lambda: write_fails() and "DatastoreUnavailable" in status_reasons())
        hub.sees("shop", "Degraded", words)
        status = hub.status("shop")
        check(cause(status, "DatastoreUnavailable").get("since") and status["revisionHealth"] == "Progressing", "a rollout would wait")
        hub.until("it is an alert", lambda words=words: words in hub.do("alerts"))
    finally:
        tracer.kill()
        tracer.wait()
    hub.sees("shop", "Healthy")
    hub.until("status has no finding", lambda: not status_reasons())
done()
