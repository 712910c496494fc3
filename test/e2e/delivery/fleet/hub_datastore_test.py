#!/usr/bin/env python3
"""A hub whose own disk hangs or fails sends an alert, and does not present its stored status as current."""
import contextlib

from disk_faults import FAILS, HANGS, disk_fault, write_fails
from e2e.delivery.alerts.receivers import RECEIVERS, Webhook, receiver
from fleet import Hub, config_map
from lib import SKERRY, check, done, sh

ALERT = "HubDatastoreUnavailable"


def sent(status):
    return [message["alerts"][0]["annotations"]["description"] for message in chat.about(ALERT) if message["status"] == status]


@contextlib.contextmanager
def outage(fault, words):
    chat.messages.clear()
    with disk_fault(hub, fault):
        hub.until("a write fails", lambda: write_fails(hub))
        hub.until("the alert is sent and repeated: " + words, lambda: sum(words in text for text in sent("firing")) > 1)
        yield
    hub.until("the alert is resolved", lambda: sent("resolved"))
    hub.until("the status is current again", lambda: "Unknown" not in hub.do("status"))


hub = Hub({"fleet.yaml": "applications: [{name: menu, path: menu}]", "menu/a.yaml": config_map("menu", "soup")})
chat = Webhook()
hub.kubectl("-n", "kube-system", "create", "secret", "generic", "chat", "--from-literal=url=" + chat.url)
hub.must("POST", RECEIVERS, receiver("chat", secretRef={"name": "chat"}, alerts=[ALERT], groupWait="1s", groupInterval="1s", repeatInterval="1s"))
hub.until("the receiver is ready", lambda: "Ready" in hub.do("alerts"))

with outage(HANGS, "does not respond"):
    check(ALERT in hub.do("alerts"), "hub alerts lists it")
    check(hub.do("status").split()[:2] == ["State:", "Unknown"], "hub status does not know the state")
    check("may be outdated" in sh(SKERRY, "hub", "sites", *hub.own, "--config", "/dev/null").stderr, "hub sites warns")

hub.stop()
hub.argv.append("--cluster-init")
hub.start()
hub.until("the hub runs on Raft", lambda: hub.admin("GET", "/v1-skerry/hub/alerts")[1].get("receivers"))
with outage(FAILS, "disk"):
    check("majority" not in "".join(sent("firing")), "its only member does not blame others")
done()
