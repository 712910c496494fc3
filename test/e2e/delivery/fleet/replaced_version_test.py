#!/usr/bin/env python3
"""The replacement of a site that was paused, held or in a later wave gets the version that the site ran, and stays on it."""
import json

from fleet import Hub, Site, config_map
from lib import check, done

HOLD = "/api/v1/namespaces/kube-system/configmaps/site-hold"
APPLICATIONS = {"applications": [{"name": "prices", "path": "app"}]}
hub = Hub({"fleet.yaml": json.dumps(APPLICATIONS), "app/a.yaml": config_map("prices", "1")})


def push(version, **layout):
    hub.push({"fleet.yaml": json.dumps(APPLICATIONS | layout), "app/a.yaml": config_map("prices", version)})
    hub.until("the hub has taken the commit", lambda: hub.status().get("revision") == hub.revision)


def replace(version, state):
    hub.do("reset", "oslo")
    new = Site(hub, "oslo", hub.token("oslo"))
    check(new.until("the replacement gets a version", lambda: new.text("prices")) == version, "it is version " + version)
    hub.until("it is healthy", lambda: hub.status("oslo").get("health") == "Healthy")
    hub.sees("oslo", state)
    check(new.text("prices") == version, "and it stays on it")
    return new


site = Site(hub, "oslo", hub.token("oslo"))
hub.sees("oslo", "Healthy")
site.kill()
push("2")
hub.until("the dead site is offered the commit", lambda: hub.status("oslo")["offer"]["revision"] == hub.revision)
hub.do("pause", "oslo")
site = replace("1", "Held")
hub.do("resume", "oslo")
site.until("it updates when it is resumed", lambda: site.text("prices") == "2")
hub.reaches("Complete")

held = {"reason": "stocktaking", "until": "2099-01-01T00:00:00Z"}
site.must("POST", HOLD.rsplit("/", 1)[0], {"metadata": {"name": "site-hold"}, "data": held})
hub.sees("oslo", "Held")
push("3")
site.kill()
site = replace("2", "Held")
check(site.must("GET", HOLD)["data"] == held, "it inherits the hold with its end")
site.must("DELETE", HOLD)
site.until("it updates when the hold is released", lambda: site.text("prices") == "3")
hub.reaches("Complete")

pilot = Site(hub, "pilot", hub.token("pilot", ring="pilot"))
hub.sees("pilot", "Healthy")
push("4", rollout={"waves": [{"name": "pilots", "sites": "ring=pilot", "soak": "1h"}]})
pilot.until("the first wave has the commit", lambda: pilot.text("prices") == "4")
site.kill()
replace("3", "Healthy")
done()
