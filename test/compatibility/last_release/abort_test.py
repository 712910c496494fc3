#!/usr/bin/env python3
"""The last release ($LAST) begins a rollout, and it is aborted after the hub and the site have been upgraded."""
import json
import os

from compatibility.machines import CURRENT, restart, skerry, start_hub
from e2e.delivery.gitops.applying import config_map, deployment, documents
from e2e.delivery.gitops.git_server import GitServer
from lib import IP, Lan, done, temp_dir


def commit(text, soak, **fields):
    till = deployment("till", replicas=0)
    till["spec"]["template"]["spec"].update({"serviceAccountName": text} if fields else {})
    return git.commit({"fleet.yaml": json.dumps({"applications": [{"name": "shop", "path": "shop"}], "rollout": {"waves": [{"name": "all", "soak": soak}]}}),
                       "shop/a.yaml": documents(till, config_map("till", text), config_map("fixed", text, **fields))})


def runs(text):
    lan.until(f"the site runs the {text} commit", lambda: json.dumps({"value": text}) in json.dumps(site.ask("GET", "/api/v1/namespaces/default/configmaps/till")))


lan = Lan()
git = GitServer(temp_dir(), IP)
commit("good", "0s")
hub = start_hub(lan, os.environ["LAST"], git.url())
site = lan.machine("shop").run("server", "--hub", f"https://{hub.host}:7443", "--hub-token", skerry(hub, "hub", "token", "create", "shop"),
                               "--site-name", "shop", "--hub-heartbeat", "1s", executable=os.environ["LAST"])
runs("good")
lan.until("its rollout completes", lambda: hub.must("GET", "/apis/skerry.io/v1/fleets/default")["status"]["state"] == "Complete")
hub.patch("/apis/skerry.io/v1/namespaces/kube-system/sources/gitops", {"metadata": {"annotations": {"skerry.io/sync": commit("bad", "1h", immutable=True)}}})
runs("bad")
lan.until("it soaks", lambda: "soaking" in skerry(hub, "hub", "status"))
for machine in hub, site:
    restart(machine, CURRENT)
skerry(hub, "hub", "abort")
runs("good")
lan.until("the hub names the object that cannot go back", lambda: "cannot roll back ConfigMap default/fixed" in skerry(hub, "hub", "sites", "shop"))
lan.until("the Deployment has its former account", lambda: "serviceAccount" not in str(site.must("GET", "/apis/apps/v1/namespaces/default/deployments/till")["spec"]))
done()
