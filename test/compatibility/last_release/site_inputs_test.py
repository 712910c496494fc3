#!/usr/bin/env python3
"""The hub shows that a site of the last release ($LAST) takes no Secrets, settings or OS plan, until it is upgraded."""
import json
import os

from compatibility.machines import CURRENT, restart
from e2e.ops.enrollment.machines import MENU, SECRETS, Office
from lib import IP, check, done
from lib.os_host import os_plan

hub = Office({"rollout": {"maxUnhealthy": 0}})
site = hub.lan.machine().run("server", "--hub", f"https://{IP}:7443", "--hub-token", hub.token("shop"), "--site-name", "shop",
                             "--hub-heartbeat", "1s", "--upgrade-soak", "1s", executable=os.environ["LAST"], node=True)
hub.sees("shop", "Healthy")


def is_refused(words, layout, files):
    hub.push({"fleet.yaml": json.dumps(hub.layout | layout), **files})
    hub.reaches("Stopped")
    check(words in hub.status()["message"], hub.status()["message"])
    hub.sees("shop", "Healthy")


hub.set_secret("shop.age", {"key": "x"})
hub.sees("shop", "Degraded", "cannot receive Secrets")
hub.must("DELETE", SECRETS + "/shop.age")
hub.sees("shop", "Healthy")
is_refused("NodeSettings", {"settings": {"max-pods": 50}}, {})
# This version would be valid for Skerry itself.
is_refused("UpgradePlan", {"applications": [MENU, {"name": "os", "path": "os"}]}, {"os/plan.yaml": json.dumps(os_plan("0.1.0"))})

hub.set_secret("shop.age", {"key": "x"})
restart(site, CURRENT)
hub.layout["settings"] = {"max-pods": 50}
hub.commit()
hub.reaches("Complete")
hub.sees("shop", "Healthy")
check(site.must("GET", "/api/v1/nodes")["items"][0]["status"]["capacity"]["pods"] == "50", "the upgraded site has the setting")
check(site.ask("GET", "/api/v1/namespaces/kube-system/secrets/age")[0] == 200, "and the Secret")
done()
