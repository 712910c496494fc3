#!/usr/bin/env python3
"""A hub and its sites go from the last release ($LAST) to this version, and each version works with the other."""
import json
import os

from compatibility.machines import CURRENT, restart, skerry, start_hub
from compatibility.objects import check_whole, read_settled
from e2e.delivery.gitops.git_server import GitServer
from lib import IP, Lan, check, done, temp_dir

LAST = os.environ["LAST"]
MENU = "/api/v1/namespaces/default/configmaps/menu"


def files(text):
    fleet = {"applications": [{"name": "shop", "path": "shop"}], "rollout": {"waves": [{"name": "pilots", "sites": "ring=pilot", "soak": "0s"}]}}
    return {"fleet.yaml": json.dumps(fleet),
            "shop/menu.yaml": json.dumps({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "menu"}, "data": {"text": text}})}


def start_site(name, token):
    return lan.machine(name).run("server", "--hub", f"https://{hub.host}:7443", "--hub-token", token, "--site-name", name,
                                 "--hub-heartbeat", "1s", executable=LAST)


def text_at(site):
    code, menu = site.ask("GET", MENU)
    return menu["data"]["text"] if code == 200 else None


def status_of(site):
    code, found = hub.ask("GET", "/apis/skerry.io/v1/sites/" + site.name)
    return found.get("status", {}) if code == 200 else {}


def roll_out(text, *sites):
    revision = git.commit(files(text))[:12]
    hub.patch("/apis/skerry.io/v1/namespaces/kube-system/sources/gitops", {"metadata": {"annotations": {"skerry.io/sync": revision}}})
    lan.until(f"{text}: {', '.join(site.name for site in sites)} apply the commit", lambda: all(text_at(site) == text for site in sites))
    lan.until("the hub reports the rollout as complete",
              lambda: {"state": "Complete", "revision": revision}.items() <= hub.must("GET", "/apis/skerry.io/v1/fleets/default")["status"].items())
    lan.until("and the sites as healthy", lambda: all(status_of(site).get("state") == "Healthy" for site in sites))


lan = Lan()
git = GitServer(temp_dir(), IP)
git.commit(files("first"))
hub = start_hub(lan, LAST, git.url())
pilot = start_site("pilot", skerry(hub, "hub", "token", "create", "pilot", "--label=ring=pilot"))
shop = start_site("shop", skerry(hub, "hub", "token", "create", "shop"))
unused_token = skerry(hub, "hub", "token", "create", "late", "--label=region=north")
roll_out("the last release", pilot, shop)

# ---- The hub
before, tokens = read_settled(hub), skerry(hub, "hub", "token", "list")
restart(hub, CURRENT)
check_whole("the new hub", before, hub)
check([line.split()[:2] for line in skerry(hub, "hub", "token", "list").splitlines()] == [line.split()[:2] for line in tokens.splitlines()]
      and "late" in tokens, "it lists the same tokens")
roll_out("new hub, old sites", pilot, shop)
late = start_site("late", unused_token)
lan.until("an old site registers at the new hub with a token of the old hub", lambda: text_at(late) == "new hub, old sites")
check(hub.must("GET", "/apis/skerry.io/v1/sites/late")["metadata"]["labels"].get("region") == "north", "and gets the token's labels")

# ---- A site, while its hub is unreachable
skerry(shop, "site", "hold", "a sale")
lan.until("an old site holds updates back", lambda: status_of(shop).get("state") == "Held")
before = read_settled(shop)
lan.cut(shop)
restart(shop, CURRENT)
check_whole("the new site", before, shop)
check("a sale" in skerry(shop, "site", "status"), "it still holds updates back")
shop.must("DELETE", MENU)
lan.until("it repairs drift from the bundle that the last release stored", lambda: text_at(shop) == "new hub, old sites")
lan.heal()
skerry(shop, "site", "release")
roll_out("new hub, sites of both versions", pilot, shop, late)

# ---- Rolling back
before = read_settled(hub)
restart(hub, LAST)
check_whole("the hub after a rollback", before, hub, rolled_back=True)
roll_out("old hub, sites of both versions", pilot, shop, late)
before = read_settled(shop)
restart(shop, LAST)
check_whole("the site after a rollback", before, shop, rolled_back=True)
roll_out("the last release again", pilot, shop, late)
done()
