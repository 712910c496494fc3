#!/usr/bin/env python3
"""Three hubs: a follower answers fleet queries, and the next leader names the site that it has no report from."""
from e2e.delivery.fleet.hubs import Hubs, run, url_of
from lib import Lan, check, done


def applications(hub):
    return run(hub, "hub", "get", "applications", "menu", "-o", "name")[1]


lan = Lan()
hubs = Hubs(lan, 3)
oslo, tromso = (hubs.start_site(name, url_of(hubs.follower()), "--hub-heartbeat", "2s") for name in ("oslo", "tromso"))
follower = hubs.follower()
lan.until("a follower lists both sites", lambda: applications(follower).split() == [f"{name}/kube-system/application/menu" for name in ("oslo", "tromso")])

tromso.kill()
hubs.lose(hubs.leader())
for hub in hubs.alive:
    lan.until(f"{hub.name} lists the connected site", lambda hub=hub: "oslo/kube-system/application/menu" in applications(hub))
    check("no inventory reported to this hub: tromso" in applications(hub), "and names the other")
done()
