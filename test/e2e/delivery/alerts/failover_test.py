#!/usr/bin/env python3
"""The next of three hubs repeats no alert, reports no healthy site as offline, and resolves what the first one sent."""
import json

from e2e.delivery.alerts.receivers import RECEIVERS, Webhook, receiver
from e2e.delivery.fleet.hubs import Hubs, url_of
from lib import IP, Lan, check, done

lan = Lan()
hubs = Hubs(lan, 3)
webhook = Webhook(host=IP)
code, _ = hubs.leader().ask("POST", RECEIVERS, receiver("chat", url=webhook.url, groupWait="1s", groupInterval="1s"))
check(code == 201, "a receiver is created")
stays, leaves = (hubs.start_site(name, url_of(hubs.leader()), "--hub-heartbeat", "2s") for name in ("stays", "leaves"))
for site in stays, leaves:
    hubs.sees(site.name, "Healthy")
leaves.kill()
lan.until("a dead site is reported", lambda: webhook.messages)
lan.until("and that is stored", lambda: hubs.get("/api/v1/namespaces/kube-system/configmaps/hub-alerts-chat"))

hubs.lose(hubs.leader())
alerts = json.loads(hubs.do("alerts", "-o", "json", on=hubs.follower()))["alerts"]
check([(alert["name"], alert["site"]) for alert in alerts] == [("SiteOffline", "leaves")], "a follower of the next leader lists the alert")
leaves.start()
lan.until("the site's return is reported", lambda: webhook.messages[-1]["status"] == "resolved")
check(webhook.summaries("SiteOffline") == [("firing", ["leaves"]), ("resolved", ["leaves"])], "and nothing else was sent")
done()
