#!/usr/bin/env python3
"""A site that registered with the last release ($LAST) is upgraded and gains two servers, which carry on without the first."""
import os

from compatibility.machines import CURRENT, restart
from e2e.delivery.fleet.hubs import SITES, Hubs, menu_at, repository, url_of
from lib import Lan, check, done

lan = Lan()
hubs = Hubs(lan, 1)
first = hubs.start_site("shop", url_of(hubs.alive[0]), "--hub-heartbeat", "1s", executable=os.environ["LAST"])
hubs.sees("shop", "Healthy")
registered = hubs.get(SITES + "shop")["metadata"]["uid"]

first.argv.append("--cluster-init")
restart(first, CURRENT)
others = [lan.machine().run("server", *first.joining()) for _ in range(2)]
lan.wait_voters(first, 3)
first.kill()
leader = lan.leader(others)
hubs.push(repository("second"))
lan.until("a server that never had the token or the key's file gets the next commit", lambda: menu_at(leader) == "second")
check([site["metadata"]["uid"] for site in hubs.get(SITES.rstrip("/"))["items"]] == [registered], "as the same site")
done()
