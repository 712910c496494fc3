#!/usr/bin/env python3
"""A hub that is restored from a snapshot shows what it does not know, and says what it needs."""
import shutil

from hubs import Hubs, menu_at, repository, run, url_of
from lib import Lan, check, done

FAST = ("--hub-heartbeat", "1s")


def says(words):
    return lan.until(f"the Fleet says: {words}", lambda: words in (status := hubs.status()).get("message", "") and status)


lan = Lan()
hubs = Hubs(lan, 1)
hub = hubs.alive[0]
shop = hubs.start_site("shop", url_of(hub), *FAST)
hubs.sees("shop", "Healthy")
snapshots = ("--snapshot-dir", hub.dir + "/snapshots")
check(run(hub, "snapshot", "save", "evening", *snapshots)[0] == 0, "the hub saves a snapshot")
newer = hubs.start_site("newer", url_of(hub), *FAST)
hubs.push(repository("second"))
lan.until("both sites get the next commit", lambda: menu_at(shop) == menu_at(newer) == "second")

shop.stop()
hub.stop()
hubs.git.down = True
shutil.rmtree(hub.data)
check(run(hub, "snapshot", "restore", "evening", *snapshots)[0] == 0, "the hub is restored on an empty disk")
hub.start()
hubs.sees("shop", "Unknown")
status = says("needs its repository")
check(status["state"] == "Failed" and status["sites"]["healthy"] == 0 and "restored from evening" in status["message"],
      "it shows neither the stored state nor the stored counts")
says("sites that are not in the snapshot: 1 (newer)")

shop.start()
says("sites that run a revision from after the snapshot: 1 (shop)")
check(hubs.status("shop")["state"] != "Healthy" and menu_at(shop) == "second", "that site is not Healthy, and keeps what it runs")

hubs.git.down = False
hubs.push(repository("third"))
hubs.reaches("Complete")
hubs.sees("shop", "Healthy")

shop.stop()
hub.stop()
hub.start()
hubs.sees("shop", "Unknown")
hubs.reaches("Unknown")
shop.start()
hubs.reaches("Complete")
done()
