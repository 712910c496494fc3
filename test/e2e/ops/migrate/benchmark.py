#!/usr/bin/env python3
"""How long 30 pods are down when Skerry takes over from the stand-in for k3s, and when that restarts them itself.

Prints "name value unit". The time runs from the first request that a pod does not answer until all answer again.
"""
import threading
import time
from collections.abc import Callable

from k3s_site import DEMO_IMAGE, Site
from shop import deployment, migrate

from lib import check, done, poll

PODS = 30
PORTS = range(8100, 8100 + PODS)

site = Site(servers=1, agents=0)
server = site.server
site.create(*(deployment(f"web-{port}", {"containers": [
    {"name": "web", "image": DEMO_IMAGE, "ports": [{"containerPort": 8080, "hostPort": port}]}]}) for port in PORTS))
site.wait_until_ready()


def all_answer() -> bool:
    return all(site.http(server, port, timeout=1) for port in PORTS)


def measure(name: str, action: Callable[[], object]) -> None:
    check(poll(all_answer, 120), "all pods answer")
    thread = threading.Thread(target=action)
    thread.start()
    check(poll(lambda: not all_answer(), 300), "a pod stops")
    stopped = time.monotonic()
    check(poll(lambda: not any(site.http(server, port, timeout=1) for port in PORTS), 300), "all pods stop")
    check(poll(all_answer, 300), "all pods answer again")
    print(f"{name} {time.monotonic() - stopped:.1f} s")
    thread.join()


measure("restart_downtime_kubernetes", lambda: server.run("sh", "-c", "k3s-killall.sh; systemctl start k3s", timeout=300))
site.wait_until_ready()
measure("migration_downtime", lambda: check(migrate(server, "from-k3s").returncode == 0, "the migration succeeds"))
done()
