#!/usr/bin/env python3
"""A hub of the last release ($LAST) becomes three, rotates its keys with an old site, and is rolled back."""
import json
import os

from compatibility.machines import CURRENT, restart, skerry
from e2e.delivery.fleet.hubs import Hubs, menu_at, repository, run, url_of
from lib import Lan, check, done

LAST = os.environ["LAST"]


def roll_out(text, *sites):
    hubs.push(repository(text))
    lan.until(f"{text}: the sites apply the commit", lambda: all(menu_at(site) == text for site in sites))


def lacking():
    return {site["name"]: site["reason"] for site in json.loads(hubs.do("keys", "--output=json"))["lacking"]}


lan = Lan()
hubs = Hubs(lan, 1, executable=LAST)
first = hubs.alive[0]
site = hubs.start_site("shop", url_of(first), "--hub-heartbeat", "1s", token=skerry(first, "hub", "token", "create", "shop"), executable=LAST)
hubs.sees("shop", "Healthy")

# ---- Three hubs, while Git is down
hubs.git.down = True
first.stop()
hubs.set_up(first, "--cluster-init")
first.start()
for _ in range(2):
    hubs.add(*first.joining())
lan.wait_voters(first, 3)
first.kill()
hubs.alive.remove(first)
leader = hubs.leader()
late = hubs.start_site("late", url_of(leader), "--hub-heartbeat", "1s")
lan.until("another leader has the keys and the commit of the old hub", lambda: menu_at(late) == "first")
first.start()
hubs.alive.append(first)
hubs.git.down = False
roll_out("an old site reaches the leader", site, late)

# ---- Keys
hubs.do("keys", "rotate")
lan.until("both sites have the new keys", lambda: not lacking())
roll_out("both sites work during the rotation", site, late)
restart(late, LAST)
roll_out("and so does a site that is rolled back", site, late)
restart(late, CURRENT)
hubs.do("keys", "retire")
restart(site, LAST)
roll_out("the old site connects with the new keys", site, late)

# ---- Back to one hub of the last release
for hub in hubs.alive:
    if hub is not first:
        lan.until("a hub is removed", lambda hub=hub: run(first, "member", "remove", hub.name)[0] == 0)
        hub.kill()
first.stop()
hubs.alive = [first]
hubs.set_up(first)
code, output = run(first, "datastore", "move", "--to", "sqlite")
check(code == 0, "the datastore moves back to SQLite: " + output)
first.start()
roll_out("one hub again", site)
restart(first, LAST)
roll_out("the last release, with the rotated keys", site)
done()
