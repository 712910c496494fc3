#!/usr/bin/env python3
"""The memory and disk writes of a one-machine site. Prints "name value unit". README.md describes the site and the variables."""
import os
import re
import shutil
import threading
import time
from pathlib import Path
from typing import Any

from budgets.short_pods import BATCH, SHORT_POD, run_job
from e2e.delivery.gitops.git_server import GitServer
from e2e.edge.idle_costs import Disk
from lib import IP, MERGE, SKERRY, Lan, Machine, check, done, own_mounts, require, temp_dir
from shop_applications import manifests, ready_pods, request

SHORT_PODS = [int(count) for count in os.environ.get("SHORT_PODS", "1000,10000").split(",") if count]
SETTLE_S = float(os.environ.get("SETTLE_SECONDS", "300"))
APPLICATIONS, REPLICAS = 5, 2
SINGLE_JOBS, SINGLE_JOB_S, PODS_PER_JOB = 10, 6, 100
EVENTS = "/api/v1/namespaces/default/events"
LEASES = "/apis/coordination.k8s.io/v1/namespaces/default/leases"
CRON_JOB = {"apiVersion": "batch/v1", "kind": "CronJob", "metadata": {"name": "report", "namespace": "default"},
            "spec": {"schedule": "* * * * *", "jobTemplate": {"spec": {"template": SHORT_POD}}}}


def lead(server: Machine, token: str, refusals: list[Any]) -> None:
    """Renews a Lease every 2 s, as controller-runtime's leader election does."""
    lease: dict[str, Any] = {"metadata": {"name": "operator"}, "spec": {"holderIdentity": "operator", "leaseDurationSeconds": 15}}
    method, path = "POST", LEASES
    while True:
        lease["spec"]["renewTime"] = time.strftime("%Y-%m-%dT%H:%M:%S.000000Z", time.gmtime())
        try:
            code, lease = server.call(method, path, lease, token=token)
        except OSError as error:
            return refusals.append(error)
        if code >= 300:
            return refusals.append(lease)
        method, path = "PUT", LEASES + "/operator"
        time.sleep(2)


def memory_of(process: Path, maps: dict[str, int]) -> dict[str, int]:
    """Returns the fields of smaps_rollup in kB, and adds the bytes of each open eBPF map to `maps`."""
    for file in (process / "fd").iterdir():
        if os.path.realpath(file).endswith("anon_inode:bpf-map"):
            info = dict(re.findall(r"^(\w+):\s+(\d+)", (process / "fdinfo" / file.name).read_text(), re.M))
            maps[info["map_id"]] = int(info["memlock"])
    return {name: int(kb) for name, kb in re.findall(r"^(\w+): +(\d+) kB", (process / "smaps_rollup").read_text(), re.M)}


def report_memory(name: str, programs: list[str]) -> float:
    """Returns the anonymous memory and the eBPF maps of all processes of these programs, in MB."""
    time.sleep(SETTLE_S)
    time.sleep((30 - time.time()) % 60)  # The CronJob's pod has ended by then.
    maps: dict[str, int] = {}
    anonymous: dict[str, float] = {"server": 0, "shims": 0, "helpers": 0}
    pss = 0.0
    for process in Path("/proc").glob("[0-9]*"):
        if not os.path.exists(process / "exe") or not any(map((process / "exe").samefile, programs)):
            continue
        role = {"server": "server", "shim": "shims"}.get((process / "cmdline").read_text().split("\0")[1], "helpers")
        kb = memory_of(process, maps)
        anonymous[role] += (kb["Pss_Anon"] + kb["SwapPss"]) / 1024
        pss += kb["Pss"] / 1024
    anonymous["maps"] = sum(maps.values()) / 2**20
    for part, megabytes in {**anonymous, "memory": sum(anonymous.values()), "pss": pss}.items():
        print(f"site_{name}_{part} {megabytes:.1f} MB", flush=True)
    return sum(anonymous.values())


def report_writes(server: Machine, disk: Disk) -> None:
    """Periods with and without a Job alternate. Each ends with a sync, because the kernel writes all back between the runs of a CronJob."""
    written, seconds = {True: 0, False: 0}, {True: 0.0, False: 0.0}
    for has_job in [False, True] * SINGLE_JOBS:
        disk.settle()
        before, began = disk.bytes(), time.monotonic()
        if has_job:
            run_job(server, 1)
        time.sleep(max(0, began + SINGLE_JOB_S - time.monotonic()))
        disk.settle()
        written[has_job] += disk.bytes() - before
        seconds[has_job] += time.monotonic() - began
    background = written[False] / seconds[False]
    print(f"site_written_per_short_pod {(written[True] - background * seconds[True]) / SINGLE_JOBS / 1e3:.0f} kB")
    print(f"site_written_without_pods {background * 60 / 1e3:.0f} kB/min", flush=True)


def main() -> None:
    own_mounts()
    scratch = temp_dir()
    server = Lan().machine()
    disk = Disk(server)
    git = GitServer(f"{scratch}/git", IP)
    files = {name: text for number in range(APPLICATIONS) for name, text in manifests(number, 0, REPLICAS).items()}
    git.commit(files)
    executable = shutil.copy(SKERRY, f"{scratch}/skerry")  # No other process shares the pages of a copy.
    server.run("server", "--gitops", git.url(), node=True, executable=executable)
    require("the pods are ready", lambda: ready_pods(server) == APPLICATIONS * REPLICAS, explain=server.explain)
    require("the ingress serves them", lambda: all(request(server, number) == "0" for number in range(APPLICATIONS)), explain=server.explain)
    refusals: list[Any] = []
    threading.Thread(target=lead, args=(server, server.account_token(name="operator", role="admin"), refusals), daemon=True).start()
    server.must("POST", BATCH + "/cronjobs", CRON_JOB)

    programs = [executable, server.data + "/bin/skerry-shim"]
    at_rest = report_memory("rest", programs)
    server.must("PATCH", BATCH + "/cronjobs/report", {"spec": {"suspend": True}}, headers=MERGE)
    report_writes(server, disk)
    server.must("PATCH", BATCH + "/cronjobs/report", {"spec": {"suspend": False}}, headers=MERGE)
    finished = 0
    for total in SHORT_PODS:
        while finished < total:
            run_job(server, pods := min(PODS_PER_JOB, total - finished))
            finished += pods
        print(f"site_after_{total}_ratio {report_memory(f'after_{total}', programs) / at_rest:.2f} times", flush=True)
    while server.must("GET", EVENTS + "?limit=1")["items"]:
        server.must("DELETE", EVENTS + "?limit=1000")
    if SHORT_PODS:
        time.sleep(120)  # Watches keep deleted objects for up to six minutes, and memory is returned once a minute.
        report_memory("without_events", programs)
    check(not refusals, f"the operator has kept its Lease {refusals or ''}")
    check("lastSuccessfulTime" in server.must("GET", BATCH + "/cronjobs/report")["status"], "the CronJob has run")
    done()


if __name__ == "__main__":
    main()
