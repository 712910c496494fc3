#!/usr/bin/env python3
"""One hub answers queries about SITES (10,000) simulated sites with 30 pods each. Prints "name value unit".

Each site has its own TLS connection. A tenth of them disconnect after they have reported. Times are those of the whole
command, and every answer is counted.
"""
import importlib
import json
import os
import resource
import secrets
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from e2e.delivery.fleet.inventories import INVENTORY, digest_of, full_report, reported_pod
from lib import SKERRY, poll, sh

# These two have no type annotations.
fleet: Any = importlib.import_module("e2e.delivery.fleet.fleet")
simulated: Any = importlib.import_module("e2e.delivery.fleet.simulated")

COUNT = int(os.environ.get("SITES", "10000"))
PODS, APPLICATIONS = 30, 10
REGIONS = ["north", "south", "east", "west"]
RARE_IMAGE = "registry.example/shop/app0:rare"


def tell(name: str, value: float, unit: str) -> None:
    print(f"fleet_query_{name} {value:.2f} {unit}", flush=True)


def report_of(number: int) -> bytes:
    """Each site has one pending pod, and every hundredth runs the rare image."""
    objects = []
    for i in range(PODS):
        image = RARE_IMAGE if i == 0 and number % 100 == 0 else f"registry.example/shop/app{i % APPLICATIONS}:1"
        objects.append(("pods", reported_pod(f"app{i % APPLICATIONS}-{secrets.token_hex(6)}", image, "Pending" if i == 1 else "Running")))
    status = {"phase": "Synced", "health": "Healthy", "appliedRevision": hub.revision}
    objects += [("applications", {"metadata": {"name": f"app{i}", "namespace": "kube-system"}, "status": status}) for i in range(APPLICATIONS)]
    return full_report(objects)


def start_site(number: int) -> Any:
    site = simulated.Simulated(context, f"site-{number}", tokens[number % len(REGIONS)])
    site.connect("&features=inventory&heartbeat=3600").follow(hub.revision)
    report = report_of(number)
    assert poll(lambda: bool(site.send_inventory(report) == {"version": "1"})), site.inventory_answer
    if number % 10 == 0:
        site.socket.close()
    return site


def measure(name: str, rows: int, *words: str) -> None:
    begin = time.monotonic()
    output = sh(SKERRY, "hub", "get", *words, "--no-headers", *hub.own, "--config", "/dev/null", timeout=600).stdout
    tell(name + "_s", time.monotonic() - begin, "s")
    assert len(output.splitlines()) == rows, (name, len(output.splitlines()), rows)


most_files = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
resource.setrlimit(resource.RLIMIT_NOFILE, (most_files, most_files))
hub = fleet.Hub({"fleet.yaml": json.dumps({"applications": [{"name": "menu", "path": "menu"}]}), "menu/a.yaml": fleet.config_map("menu", "soup")})
context = simulated.trust(hub)
tokens = [hub.token("site-*", "--uses", "0", region=region) for region in REGIONS]
began = time.monotonic()
with ThreadPoolExecutor(16) as pool:
    sites = list(pool.map(start_site, range(COUNT)))
tell("register_and_report_s", time.monotonic() - began, "s")
tell("report_kb", len(report_of(1)) / 1000, "kB")

measure("not_running", len(range(0, COUNT, len(REGIONS))), "pods", "-l", "region=north", "--field-selector", "status.phase!=Running")
measure("image", len(range(0, COUNT, 100)), "pods", "--image", RARE_IMAGE)
measure("digest", len(range(0, COUNT, 100)), "pods", "--image", digest_of(RARE_IMAGE))
measure("all_pods", COUNT * PODS, "pods")
began = time.monotonic()
summary = hub.must("GET", INVENTORY + "?resource=applications&as=summary", timeout=600)
tell("summary_s", time.monotonic() - began, "s")
assert [application["sites"] for application in summary["items"]] == [COUNT] * APPLICATIONS

with open(f"/proc/{hub.process.pid}/status") as process_status:
    tell("hub_peak_mb", next(int(line.split()[1]) for line in process_status if line.startswith("VmHWM")) / 1024, "MB")
tell("disk_mb", sum(entry.stat().st_size for entry in os.scandir(hub.dir + "/data/server/hub/inventory")) / 1e6, "MB")
