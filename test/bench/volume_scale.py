#!/usr/bin/env python3
"""Synchronous volumes at scale: the memory of a copy with 1 and 10 GB of data, and the failover of twenty volumes at once.
Prints "name value unit". It needs 32 GB of disk space.
"""
import contextlib
import socket
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from lib import Lan, Machine, failover, ledger, own_mounts, poll, sh, synchronous

VOLUMES, FIRST_PORT = 20, 7000


def stateful_set(name: str, size: str, port: int) -> dict[str, Any]:
    """For each connection, its pod syncs another line to its volume and answers with the number of lines."""
    script = "echo >>/data/lines && sync /data/lines /data && wc -l </data/lines"
    container = {"name": "main", "image": "skerry.local/busybox:1", "command": ["nc", "-ll", "-p", str(port), "-e", "sh", "-c", script],
                 "volumeMounts": [{"name": "data", "mountPath": "/data"}]}
    pod = {"metadata": {"labels": {"app": name}}, "spec": {"hostNetwork": True, "terminationGracePeriodSeconds": 1, "containers": [container]}}
    return {"metadata": {"name": name}, "spec": {"serviceName": name, "selector": {"matchLabels": {"app": name}}, "template": pod,
                                                 "volumeClaimTemplates": [synchronous.claim("data", size=size)]}}


def add_line(machines: list[Machine], port: int) -> int:
    for machine in machines:
        with contextlib.suppress(OSError, ValueError), socket.create_connection((machine.host, port), timeout=30) as connection:
            return int(connection.recv(100))
    return 0


def wait_until_whole(machines: list[Machine], name: str, port: int) -> int:
    assert poll(lambda: len(synchronous.in_sync(machines[0], f"data-{name}-0")) == 3), machines[0].explain()
    return int(poll(lambda: add_line(machines, port)))


def measure_memory(machines: list[Machine], gigabytes: int) -> None:
    api, name = machines[0], f"size-{gigabytes}"
    api.must("POST", ledger.STATEFUL_SETS, stateful_set(name, f"{gigabytes * 1200}Mi", FIRST_PORT))
    assert wait_until_whole(machines, name, FIRST_PORT)
    volume = synchronous.volume_of(api, f"data-{name}-0")
    script = (f"cd /data; head -c 10000000 /dev/urandom >piece; for i in `seq {gigabytes * 100}`; do cat piece; done >large; "
              "sync large; dd if=large of=/dev/null bs=1M iflag=direct")
    sh(*api.command("exec", name + "-0", "--", "sh", "-ec", script), timeout=1200)
    assert wait_until_whole(machines, name, FIRST_PORT)
    memory = max(synchronous.counters_with_broker(synchronous.copy_process(machine, volume) or 0, "smaps_rollup")["Pss"] for machine in machines)
    print(f"volumes_copy_of_{gigabytes}_gb_pss_mb {memory / 1000:.1f} MB", flush=True)
    api.kubectl("delete", "statefulset/" + name, f"pvc/data-{name}-0")
    assert poll(lambda: not api.must("GET", synchronous.VOLUMES)["items"])


def measure_failover(machines: list[Machine]) -> None:
    dead, *others = machines
    ports = {f"till-{number}": FIRST_PORT + number for number in range(VOLUMES)}
    dead.kubectl("cordon", *(machine.name for machine in others))
    for name, port in ports.items():
        dead.must("POST", ledger.STATEFUL_SETS, stateful_set(name, "64Mi", port))
    lines = {port: wait_until_whole([dead], name, port) for name, port in ports.items()}
    assert all(lines.values())
    dead.kubectl("uncordon", *(machine.name for machine in others))
    time.sleep(10)
    began = time.monotonic()
    failover.power_off(dead)

    def outage(port: int) -> float:
        assert poll(lambda: add_line(others, port)) > lines[port]
        return time.monotonic() - began
    with ThreadPoolExecutor(VOLUMES) as pool:
        print(f"volumes_failover_of_twenty_s {max(pool.map(outage, lines)):.1f} s")


def main() -> None:
    own_mounts()
    machines = Lan().servers(3, node=True)
    assert poll(lambda: all(machines[0].is_ready(machine) for machine in machines))
    for gigabytes in (1, 10):
        measure_memory(machines, gigabytes)
    measure_failover(machines)


main()
