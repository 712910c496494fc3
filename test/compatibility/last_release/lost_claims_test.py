#!/usr/bin/env python3
"""A site of the last release ($LAST) does not report its claims. Without a backup, its replacement is still not healthy."""
import os

from compatibility.machines import CURRENT, skerry, start_hub
from e2e.delivery.gitops.applying import documents, resource
from e2e.delivery.gitops.git_server import GitServer
from lib import IP, Lan, check, done, temp_dir


def start_site(name, executable):
    return lan.machine(name).run("server", "--hub", f"https://{hub.host}:7443", "--hub-token", skerry(hub, "hub", "token", "create", "oslo"),
                                 "--site-name", "oslo", "--hub-heartbeat", "1s", executable=executable)


def reported():
    return hub.ask("GET", "/apis/skerry.io/v1/sites/oslo")[1].get("status", {})


def gap():
    return "".join(cause["message"] for cause in reported().get("causes", []) if cause["reason"] == "RestoreIncomplete")


lan = Lan()
git = GitServer(temp_dir(), IP)
CLAIM = resource("v1", "PersistentVolumeClaim", "data", spec={"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}})
git.commit({"fleet.yaml": "applications: [{name: shop, path: shop}]", "shop/a.yaml": documents(CLAIM)})
hub = start_hub(lan, CURRENT, git.url())
site = start_site("old", os.environ["LAST"])
lan.until("the site is healthy", lambda: reported().get("state") == "Healthy")
for machine in "second", "third":
    site.stop()
    lan.until("it is offline", lambda: reported()["state"] == "Offline")
    print("  its last report:", reported())
    skerry(hub, "hub", "reset", "oslo")
    site = start_site(machine, CURRENT)
    message = lan.until(f"the {machine} machine is degraded", lambda: reported()["state"] == "Degraded" and gap())
    check(message.endswith("default/data"), message)
site.kubectl(*message.split("`")[1].split()[1:], client=(*site.inside, CURRENT, "kubectl"))
lan.until("the remedy ends that", lambda: reported()["state"] == "Healthy" and reported().get("claimsListed"))
done()
