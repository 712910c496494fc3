#!/usr/bin/env python3
"""A site's registration belongs to its cluster: servers that joined without hub settings carry on."""
from hubs import MENU, Hubs, menu_at, repository, run, url_of
from lib import Lan, check, done

lan = Lan()
hubs = Hubs(lan, 1)
hub = hubs.alive[0]
first = hubs.start_site("shop", url_of(hub), "--hub-heartbeat", "1s")
hubs.sees("shop", "Healthy")

first.stop()
first.argv.append("--cluster-init")
first.start()
others = [lan.machine().run("server", *first.joining()) for _ in range(2)]
lan.wait_voters(first, 3)
hubs.push(repository("second"))
hubs.reaches("Complete")

hub.stop()
first.kill()
leader = lan.leader(others)
lan.until("an object is deleted", lambda: leader.ask("DELETE", MENU)[0] == 200)
lan.until("the next leader repairs that from the last bundle, without the hub", lambda: menu_at(leader) == "second")
hub.start()
hubs.push(repository("third"))
lan.until("it connects as the same site, although the token is used up", lambda: menu_at(leader) == "third")
lan.until("the rollout ends", lambda: hubs.status().get("stableRevision") == hubs.revision)
lan.until("the hub shows the dead server", lambda: [one["reason"] for one in hubs.status("shop").get("causes", [])] == ["ServerDown"])
hubs.reaches("Degraded")
check([site["metadata"]["name"] for site in hubs.get("/apis/skerry.io/v1/sites")["items"]] == ["shop"], "the hub still has one site")
check("connected" in run(leader, "site", "status")[1], "skerry site status works there")

first.run("server")
hubs.sees("shop", "Offline")
check(menu_at(first) == "third", "when the server that had the settings starts without them, the site leaves the hub and keeps its applications")
done()
