#!/usr/bin/env python3
"""Three hubs lose their leader in a rollout, on Raft and on etcd. Prints "name value unit".

The first wave's site holds the commit back until the leader is dead. The time runs from that death until a site of the
second wave has applied the commit, so both sites must have found the next leader. Both are real, have the default
heartbeat, and know only the first hub's address. SITES (10,000) more are offline: the next leader loads and renders
them, and offers them the commit in the second wave. ROUNDS (3) is the number of deaths of each kind.
"""
import importlib
import json
import os
import statistics
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor

from e2e.delivery.fleet.hubs import SITES, Hubs, menu_at, repository, run, url_of
from lib import Lan, Machine, sh

COUNT = int(os.environ.get("SITES", "10000"))
ROUNDS = int(os.environ.get("ROUNDS", "3"))
TRAFFIC_SECONDS = 20


def add_offline_sites(hubs: Hubs, status: dict[str, object]) -> None:
    def add(number: int) -> None:
        name = f"offline-{number}"
        site = hubs.alive[0].must("POST", SITES, {"apiVersion": "skerry.io/v1", "kind": "Site", "metadata": {"name": name}, "spec": {"keyHash": "0"}})
        hubs.alive[0].must("PUT", SITES + name + "/status", site | {"status": status | {"state": "Offline"}})
    with ThreadPoolExecutor(8) as pool:
        list(pool.map(add, range(COUNT)))
    leader = hubs.leader()  # A hub reads statuses only when it takes over.
    leader.stop()
    leader.start()


def begin_rollout(hubs: Hubs, pilot: Machine, text: str) -> None:
    run(pilot, "site", "hold", "until the leader dies")
    hubs.sees("pilot", "Held")
    hubs.push(repository(text))
    hubs.reaches("Progressing")


def fail_over(hubs: Hubs, pilot: Machine, shop: Machine, text: str, silent: bool) -> float:
    begin_rollout(hubs, pilot, text)
    leader = hubs.leader()
    began = time.monotonic()
    if silent:
        hubs.lan.cut(leader)
    leader.kill()
    run(pilot, "site", "release")
    hubs.lan.until("the second wave has the commit", lambda: menu_at(shop) == text)
    elapsed = time.monotonic() - began
    hubs.lan.heal()
    leader.start()
    return elapsed


def probe_traffic(hubs: Hubs, pilot: Machine, shop: Machine) -> float:
    """The kB in a minute of a site that waits for its wave, with Ethernet headers."""
    def counted() -> int:
        stats = json.loads(sh(*shop.inside, "ip", "-j", "-s", "link", "show", "eth0").stdout)[0]["stats64"]
        return int(stats["rx"]["bytes"] + stats["tx"]["bytes"])
    begin_rollout(hubs, pilot, "waiting")
    before = counted()
    time.sleep(TRAFFIC_SECONDS)
    return (counted() - before) / 1000 * 60 / TRAFFIC_SECONDS


def measure(datastore: str) -> None:
    lan = Lan()
    flags = ["--datastore-endpoint", importlib.import_module("e2e.control.servers.etcds").Etcd().url] if datastore == "etcd" else []
    hubs = Hubs(lan, 3, datastore=flags)
    pilot = hubs.start_site("pilot", url_of(hubs.alive[0]), token=hubs.do("token", "create", "pilot", "--label=ring=pilot"))
    shop = hubs.start_site("shop", url_of(hubs.alive[0]))
    hubs.sees("shop", "Healthy")
    add_offline_sites(hubs, hubs.status("shop"))
    for death in "crash", "silent":
        times = [fail_over(hubs, pilot, shop, f"{death} {number}", death == "silent") for number in range(ROUNDS)]
        print(f"hub_failover_{datastore}_{death}_s {statistics.median(times):.1f} s")
        print(f"hub_failover_{datastore}_{death}_worst_s {max(times):.1f} s", flush=True)
    if datastore == "raft":
        print(f"hub_failover_probes_kb_per_minute {probe_traffic(hubs, pilot, shop):.1f} kB")


if len(sys.argv) > 1:
    measure(sys.argv[1])
else:
    for name in "raft", "etcd":  # Each has a network namespace, and so a process, of its own.
        subprocess.run([sys.executable, __file__, name], check=True)
