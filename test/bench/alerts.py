#!/usr/bin/env python3
"""SITES (10,000) sites in ten regions go offline at once. Prints "name value unit".

The sites are Site objects whose status is written here, so the hub's cost includes those writes but no connections.
"""
import os
import time
from concurrent.futures import ThreadPoolExecutor

from e2e.delivery.alerts.receivers import RECEIVERS, Webhook, receiver
from lib import Server, poll

COUNT, REGIONS = int(os.environ.get("SITES", "10000")), 10
SITES = "/apis/skerry.io/v1/sites"


class BareHub(Server):
    def start(self, wait: bool = True) -> None:
        self.argv[1] = "hub"
        super().start(wait)


def tell(name: str, value: float, unit: str) -> None:
    print(f"alerts_{name} {value:.2f} {unit}", flush=True)


def processor_seconds() -> float:
    with open(f"/proc/{hub.process.pid}/stat") as file:
        return sum(map(int, file.read().rpartition(")")[2].split()[11:13])) / os.sysconf("SC_CLK_TCK")


def create(i: int) -> None:
    hub.must("POST", SITES, {"apiVersion": "skerry.io/v1", "kind": "Site", "spec": {},
                             "metadata": {"name": f"site-{i}", "labels": {"region": f"region-{i % REGIONS}"}}})


def take_offline(i: int) -> None:
    hub.patch(f"{SITES}/site-{i}/status", {"status": {"state": "Offline", "health": "Healthy", "seen": "2020-01-01T00:00:00Z"}})


hub = BareHub()
assert poll(lambda: hub.admin("GET", RECEIVERS)[0] == 200 and "listening for sites" in hub.tail(100000)), hub.tail()
with ThreadPoolExecutor(8) as pool:
    list(pool.map(create, range(COUNT)))
    assert poll(lambda: "status" in hub.must("GET", f"{SITES}/site-{COUNT - 1}")), hub.tail()
    before = hub.rss_mb()
    list(pool.map(take_offline, range(COUNT)))
assert poll(lambda: len(hub.must("GET", "/v1-skerry/hub/alerts")["alerts"]) == COUNT), hub.tail()

webhook, worked = Webhook(), processor_seconds()
hub.must("POST", RECEIVERS, receiver("chat", url=webhook.url, groupWait="1s"))
assert poll(lambda: sum(len(one["alerts"]) + int(one["truncatedAlerts"]) for one in webhook.messages) == COUNT), hub.tail()
tell("notify_processor_s", processor_seconds() - worked, "s")
tell("messages", len(webhook.messages), "messages")
tell("outage_mb", hub.rss_mb() - before, "MB")
begin = time.monotonic()
assert hub.admin("GET", "/metrics", raw=True)[0] == 200
tell("scrape_ms", 1000 * (time.monotonic() - begin), "ms")
worked = processor_seconds()
time.sleep(10)
tell("idle_processor_percent", 10 * (processor_seconds() - worked), "%")
tell("events", len(hub.must("GET", "/api/v1/events?fieldSelector=source=skerry-alerts")["items"]), "events")
