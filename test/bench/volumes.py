#!/usr/bin/env python3
"""What a synchronous volume costs beside local-path: pgbench, memory, and traffic and writes when idle. Also the time from
a power cut to the next commit. Prints "name value unit".

All three nodes share this machine's CPUs and disk, and their network has no delay unless a figure says so.
"""
import os
import re
import socket
import statistics
import sys
import time

from delay_line import delayed
from lib import Lan, Machine, failover, ledger, own_mounts, poll, postgres, power, sh, synchronous

SECONDS, ROUNDS = int(os.environ.get("PGBENCH_SECONDS", "15")), 3
PODS = "/api/v1/namespaces/default/pods"
CLASSES = {"local": "local-path", "two_copies": "two-copies", "three_copies": "synchronous"}


def wait_for_copies(api: Machine, claim: str, count: int) -> None:
    assert poll(lambda: len(synchronous.in_sync(api, claim)) == count), api.explain()


def start_database(api: Machine, name: str) -> None:
    api.must("POST", synchronous.CLAIMS, synchronous.claim(name, name, "1Gi"))
    api.must("POST", PODS, postgres.pod(name, name, "max_wal_size=512MB"))
    assert poll(lambda: postgres.sql(api, name, "select 1") == "1"), api.explain()
    postgres.run(api, name, "pgbench", "-iq", "-s", "10").check_returncode()


def pgbench(api: Machine, pod: str, clients: int) -> float:
    ended = postgres.run(api, pod, "pgbench", "-c", str(clients), "-T", str(SECONDS))
    rate = re.search(r"tps = ([0-9.]+)", ended.stdout)
    assert rate, ended.stderr
    return float(rate[1])


def measure_rates(api: Machine) -> None:
    for clients in (1, 8):
        rates: dict[str, list[float]] = {name: [] for name in CLASSES}
        for _ in range(ROUNDS):
            for name, pod in CLASSES.items():
                rates[name].append(pgbench(api, pod, clients))
        for name in CLASSES:
            print(f"volumes_pgbench_{clients}_clients_{name}_tps {statistics.median(rates[name]):.0f} tps")
            if name != "local":
                share = 100 * statistics.median(rates[name]) / statistics.median(rates["local"])
                print(f"volumes_pgbench_{clients}_clients_{name}_share {share:.1f} %", flush=True)


def measure_periodic_rate(api: Machine) -> None:
    volume = synchronous.volume_of(api, "synchronous")
    api.kubectl("annotate", "pv", volume, "skerry.io/restore-detection=periodic")
    compare_rates(api, "periodic")
    api.kubectl("annotate", "pv", volume, "skerry.io/restore-detection-")


def compare_rates(api: Machine, name: str) -> None:
    rounds = [(pgbench(api, "local-path", 8), pgbench(api, "synchronous", 8)) for _ in range(ROUNDS)]
    assert len(synchronous.in_sync(api, "synchronous")) == 3
    local, replicated = (statistics.median(rates) for rates in zip(*rounds, strict=True))
    print(f"volumes_{name}_local_tps {local:.0f} tps\nvolumes_{name}_three_copies_tps {replicated:.0f} tps")
    print(f"volumes_{name}_three_copies_share {100 * replicated / local:.0f} %", flush=True)


def connection_time(machine: Machine) -> float:
    began = time.monotonic()
    with socket.create_connection((machine.host, 6443)):
        return time.monotonic() - began


def measure_delayed_rate(api: Machine, machines: list[Machine]) -> None:
    primary = synchronous.primary(api, "synchronous", machines)
    assert primary
    with delayed(primary, 0.001):
        print(f"volumes_delayed_round_trip_ms {1000 * statistics.median(connection_time(primary) for _ in range(21)):.1f} ms")
        compare_rates(api, "delayed")


def replication_bytes(machine: Machine) -> int:
    """The TCP payload that the machine has sent on the connections between copies."""
    sockets = sh(*machine.inside, "ss", "-tiH", "( sport >= :10600 and sport <= :10999 ) or ( dport >= :10600 and dport <= :10999 )").stdout
    return sum(map(int, re.findall(r"bytes_sent:(\d+)", sockets)))


def measure_idle(api: Machine, machines: list[Machine]) -> None:
    volume = synchronous.volume_of(api, "synchronous")
    pids = [pid for machine in machines if (pid := synchronous.copy_process(machine, volume))]
    assert len(pids) == 3
    memory = [synchronous.counters_with_broker(pid, "smaps_rollup") for pid in pids]
    for name, field in (("pss", "Pss"), ("rss", "Rss"), ("anonymous", "Anonymous")):
        print(f"volumes_largest_copy_{name}_mb {max(one[field] for one in memory) / 1000:.1f} MB")
    api.kubectl("delete", "pod", *CLASSES.values())
    api.kubectl("delete", "pvc", "local-path", "two-copies")
    idle = postgres.pod("idle", "synchronous")
    idle["spec"]["containers"][0] |= {"command": ["sleep", "3600"], "readinessProbe": None}
    api.must("POST", PODS, idle)
    time.sleep(75)  # The file system writes back, and the copies make their last checkpoint.

    def totals() -> tuple[int, int]:
        return sum(map(replication_bytes, machines)), sum(synchronous.counters_with_broker(pid, "io")["write_bytes"] for pid in pids)

    assert synchronous.record(api, "synchronous")["attached"]
    before = totals()
    time.sleep(60)
    after = totals()
    print(f"volumes_idle_traffic {(after[0] - before[0]) / 60:.0f} B/s\nvolumes_idle_written {after[1] - before[1]} B/min", flush=True)


def measure_failover(machines: list[Machine]) -> None:
    db = ledger.Ledger("postgres", machines)
    machines[0].must("POST", ledger.STATEFUL_SETS, db.stateful_set())
    outages = []
    for _ in range(5):
        assert poll(lambda: db.writer)
        dead = db.writer
        assert dead
        wait_for_copies(dead, db.claim, 3)
        time.sleep(10)
        db.take_longest_gap()
        failover.power_off(dead)
        assert poll(lambda: db.writer != dead)  # noqa: B023 (poll returns before `dead` changes)
        outages.append(db.take_longest_gap())
        power.plug_in(dead)
        dead.start()
    print(f"volumes_failover_s {statistics.median(outages):.1f} s\nvolumes_failover_worst_s {max(outages):.1f} s")


def main() -> None:
    own_mounts()
    machines = Lan().servers(3, "--images-dir", ledger.image_dir(), node=True)
    api = machines[0]
    assert poll(lambda: all(api.is_ready(machine) for machine in machines))
    api.must("POST", "/apis/storage.k8s.io/v1/storageclasses", {
        "metadata": {"name": "two-copies"}, "provisioner": "synchronous.skerry.io", "parameters": {"copies": "2"},
        "volumeBindingMode": "WaitForFirstConsumer"})
    for name in CLASSES.values():
        start_database(api, name)
    wait_for_copies(api, "two-copies", 2)
    wait_for_copies(api, "synchronous", 3)
    measure_rates(api)
    wait_for_copies(api, "synchronous", 3)
    measure_periodic_rate(api)
    measure_delayed_rate(api, machines)
    if "--rates" not in sys.argv:
        measure_idle(api, machines)
        measure_failover(machines)


main()
