#!/usr/bin/env python3
"""Fleet queries list the objects of a site of the last release ($LAST), before and after its upgrade."""
import os

from compatibility.machines import CURRENT, restart
from e2e.delivery.fleet.hubs import Hubs, url_of
from lib import Lan, done

LAST = os.environ["LAST"]

lan = Lan()
hubs = Hubs(lan, 1)
site = hubs.start_site("shop", url_of(hubs.alive[0]), "--hub-heartbeat", "1s", executable=LAST)
hubs.sees("shop", "Healthy")
lan.until("the old site reports", lambda: hubs.do("get", "applications", "menu", "-o", "name") == "shop/kube-system/application/menu")
restart(site, CURRENT)
site.kubectl("create", "deployment", "till", "--image", "till", "--replicas", "0")
lan.until("the upgraded site reports", lambda: hubs.do("get", "deployments", "till", "-o", "name") == "shop/default/deployment/till")
done()
