#!/usr/bin/env python3
"""The first rollout of a restored hub is aborted. Sites return to what they ran, and not to the snapshot's older commit."""
import time

from hubs import Hubs, menu_at, repository, run, url_of
from lib import Lan, check, done

FAST = ("--hub-heartbeat", "1s")
lan = Lan()
hubs = Hubs(lan, 1)
hub = hubs.alive[0]
shop = hubs.start_site("shop", url_of(hub), *FAST)
hubs.sees("shop", "Healthy")
check(run(hub, "snapshot", "save", "evening")[0] == 0, "the hub saves a snapshot")
time.sleep(1)  # Orders have their time in seconds.
newer = hubs.start_site("newer", url_of(hub), *FAST)
hubs.push(repository("second"))
lan.until("both sites get the next commit", lambda: menu_at(shop) == menu_at(newer) == "second")
hubs.reaches("Complete")

# Otherwise the restored hub would first complete the commit that its Source has cached. The restore ends the pause.
hubs.do("pause")
hubs.push(repository("bad", soak="1h"))
hubs.reaches("Paused")
hub.stop()
check(run(hub, "snapshot", "restore", "evening")[0] == 0, "the hub is restored")
hub.start()
hubs.reaches("Progressing")
lan.until("the first commit after the restore arrives", lambda: menu_at(shop) == "bad")
hubs.do("abort")
hubs.reaches("Stopped")
newer.stop()
newer.argv[newer.argv.index("--hub-token") + 1] = hubs.do("token", "create", "newer")
newer.start()
for site in shop, newer:
    lan.until(f"{site.name} refuses the snapshot's commit", lambda site=site: "is older than what runs here" in hubs.status(site.name).get("message", ""))
    lan.until("and runs what it ran before", lambda site=site: menu_at(site) == "second")
hubs.do("confirm", "shop")
lan.until("unless that is confirmed", lambda: menu_at(shop) == "first")

hubs.push(repository("third"))
hubs.reaches("Complete")
check(menu_at(shop) == menu_at(newer) == "third", "the next commit reaches both")
done()
