#!/usr/bin/env python3
"""Requests to a real site through its hub: latency, traffic, throughput and the hub's memory. Prints "name value unit"."""
import importlib
import json
import os
import statistics
import time
from typing import Any

fleet: Any = importlib.import_module("e2e.delivery.fleet.fleet")  # It has no type annotations.

MEGABYTES = int(os.environ.get("MEGABYTES", "100"))
MAPS = "/api/v1/namespaces/default/configmaps"


def tell(name: str, value: float, unit: str) -> None:
    print(f"access_{name} {value:.2f} {unit}", flush=True)


def seconds_for(path: str) -> float:
    began = time.monotonic()
    hub.must("GET", fleet.SITES + "shop/proxy" + path, raw=True)
    return time.monotonic() - began


hub = fleet.Hub({"fleet.yaml": json.dumps({"applications": [{"name": "base", "path": "base"}]}), "base/menu.yaml": fleet.config_map("menu", "soup")})
site = fleet.Site(hub, "shop", hub.token("shop"), "--hub-access", "read", heartbeat=None)
hub.sees("shop", "Healthy")
before = site.traffic()
tell("first_request", 1000 * seconds_for(MAPS + "/menu"), "ms")
tell("first_request_traffic", site.traffic() - before, "bytes")
before = site.traffic()
tell("request", 1000 * statistics.median(seconds_for(MAPS + "/menu") for _ in range(50)), "ms")
tell("request_traffic", (site.traffic() - before) / 50, "bytes")
for number in range(10):
    site.must("POST", MAPS, {"metadata": {"name": f"large-{number}"}, "data": {"text": "x" * 1_000_000}})
memory, rounds = hub.rss_mb(), max(MEGABYTES // 10, 1)
tell("throughput", 10 * rounds / sum(seconds_for(MAPS) for _ in range(rounds)), "MB/s")
tell("hub_growth", hub.rss_mb() - memory, "MB")
