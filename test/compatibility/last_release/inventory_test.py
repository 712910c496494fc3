#!/usr/bin/env python3
"""Fleet queries name a site of the last release ($LAST), and list its objects once it is upgraded."""
import os

from compatibility.machines import CURRENT, restart
from e2e.delivery.fleet.hubs import Hubs, url_of
from lib import Lan, check, done

LAST = os.environ["LAST"]

lan = Lan()
hubs = Hubs(lan, 1)
site = hubs.start_site("shop", url_of(hubs.alive[0]), "--hub-heartbeat", "1s", executable=LAST)
hubs.sees("shop", "Healthy")
check("reports no inventory: shop" in hubs.do("get", "applications"), "the old site is named")
restart(site, CURRENT)
lan.until("the upgraded site reports", lambda: hubs.do("get", "applications", "menu", "-o", "name") == "shop/kube-system/application/menu")
done()
