#!/usr/bin/env python3
"""A site's history names GitOps commits and lost links, and can be read at the hub."""
from e2e.delivery.fleet.fleet import Hub, Site, config_map
from lib import SKERRY, check, done, sh


def repository(text):
    return {"fleet.yaml": "applications:\n- {name: shop, path: shop}\n", "shop/menu.yaml": config_map("menu", text)}


def history(server, *arguments, command=("history",)):
    result = sh(*server.command(*arguments, client=(SKERRY, *command)), check=False)
    return result.stdout + result.stderr


def at_site(*arguments):
    result = sh(*site.inside, SKERRY, *arguments, check=False)
    return result.stdout + result.stderr


def site_history(*arguments):
    return at_site("history", "--kubeconfig", site.kubeconfig, "--cache-dir", site.dir + "/cache", *arguments)


hub = Hub(repository("summer"))
site = Site(hub, "oslo", hub.token("oslo"), "--hub-access", "read")
hub.until("the site has the first commit", lambda: site.text("menu") == "summer")
first, then = hub.revision, site.must("GET", "/v1-skerry/history/timeline")["now"]
hub.push(repository("winter"))
hub.until("the site has the second commit", lambda: site.text("menu") == "winter")
text = site_history("configmap/menu")
created, updated, field = text.splitlines()
check("Created by GitOps" in created and first in created, "the first commit is the author of the object")
check("Updated by GitOps" in updated and hub.revision in updated and "data.text: summer -> winter" in field, "the second is that of the change")

hub.stop()
hub.until("the lost link is recorded", lambda: "HubDisconnected" in site_history("--types", "link"))
hub.start()
hub.until("the new link is recorded", lambda: site_history("--types", "link").count("HubConnected") == 2)

hub.until("the hub shows the site's history", lambda: history(hub, "oslo", "cm/menu", command=("hub", "history")) == text)
past = sh(SKERRY, "hub", "kubectl", *hub.own, "--config", "/dev/null", "oslo", "--cache-dir", hub.dir + "/cache",
          "get", "cm/menu", "--at", then, "-o", "jsonpath={.data.text}")
check(past.stdout == "summer", "the hub shows the site's past state")
check("bergen" in history(hub, "bergen", command=("hub", "history")), "an unknown site is named in the error")
check("name of a site" in history(hub, command=("hub", "history")), "the site must be named")
done()
