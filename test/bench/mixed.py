#!/usr/bin/env python3
"""What host programs and virtual machines cost. PODS is the number of starts of each kind, MACHINES that of the machines,
and SETTLE the seconds before memory is measured."""
import json
import os
import statistics
import time
from typing import Any

from lib import Server, guests, poll, synchronous

PODS = int(os.environ.get("PODS", "50"))
MACHINES = int(os.environ.get("MACHINES", "4"))
SETTLE = int(os.environ.get("SETTLE", "30"))
ALL_RUNTIMES = ["--enable-runtime", "host,host-raw,vm"]


def pss_kb(pid: int, kind: str = "Pss") -> int:
    return synchronous.counters(pid, "smaps_rollup")[kind]


def skerry_processes(server: Any) -> list[int]:
    """The main process, the shims and the launchers."""
    found = [pid for pid in synchronous.processes(server) if not os.path.basename(synchronous.arguments(pid)[0]).startswith("qemu")]
    return sorted({server.process.pid, *found})


def measure_idle(name: str, *flags: str) -> None:
    server = Server(*flags, node=True)
    server.wait_node()
    time.sleep(SETTLE)
    print(f"mixed_idle_{name}_pss {sum(map(pss_kb, skerry_processes(server))) / 1024:.2f} MB")
    server.close()


def start_ms(server: Server, name: str, spec: dict[str, Any]) -> float:
    """The time from the create request until a watch sees the pod running. The pod is gone afterwards."""
    tls = server.dir + "/data/server/tls/client-admin"
    with server.connect((tls + ".crt", tls + ".key")) as watch, watch.makefile("rb") as lines:
        watch.sendall(f"GET {guests.PODS}?watch=1&fieldSelector=metadata.name={name} HTTP/1.1\r\nHost: localhost\r\n\r\n".encode())
        lines.readline()
        began = time.monotonic()
        server.must("POST", guests.PODS, {"metadata": {"name": name}, "spec": spec})
        next(line for line in lines if line.startswith(b"{") and json.loads(line)["object"]["status"]["phase"] == "Running")
        took = time.monotonic() - began
    server.must("DELETE", f"{guests.PODS}/{name}")
    poll(lambda: server.admin("GET", f"{guests.PODS}/{name}")[0] == 404)
    return took * 1000


def measure_starts() -> None:
    """The kinds take turns, and all run the same busybox. The first round is not counted."""
    server = Server(*ALL_RUNTIMES, node=True)
    guests.wait_for_class(server)
    kinds = {"container": (None, "skerry.local/busybox:1"), "host": ("host", "host"), "host_raw": ("host-raw", "host")}
    times: dict[str, list[float]] = {kind: [] for kind in kinds}
    for number in range(PODS + 1):
        for kind, (runtime_class, image) in kinds.items():
            container = {"name": "main", "image": image, "command": ["/bin/busybox", "sleep", "1000"]}
            spec = {"runtimeClassName": runtime_class, "terminationGracePeriodSeconds": 1, "containers": [container]}
            times[kind].append(start_ms(server, f"{kind.replace('_', '-')}-{number}", spec))
    for kind, measured in times.items():
        print(f"mixed_start_{kind}_p50 {statistics.median(measured[1:]):.1f} ms")
        print(f"mixed_start_{kind}_ratio {statistics.median(measured[1:]) / statistics.median(times['container'][1:]):.2f} times")
        print(f"mixed_start_{kind}_most {max(measured[1:]):.1f} ms")
    server.close()


def measure_machines() -> None:
    server = Server(*ALL_RUNTIMES, "--images-dir", guests.image_dir(), node=True)
    guests.wait_for_class(server)

    def boot(name: str) -> None:
        server.must("POST", guests.PODS, guests.pod(name))
        guests.wait_ready(server, name)

    def sample() -> tuple[int, int]:
        """The PSS of the shims and launchers, and the anonymous memory of the main process."""
        time.sleep(SETTLE)
        of_pods = [pid for pid in skerry_processes(server) if pid not in without_pods]
        return sum(map(pss_kb, of_pods)), pss_kb(server.process.pid, "Pss_Anon")

    time.sleep(SETTLE)
    without_pods = skerry_processes(server)
    boot("first")
    alone, main_before = sample()
    names = [f"machine-{number}" for number in range(MACHINES)]
    for name in names:
        boot(name)
    together, main_after = sample()
    anonymous = sum(pss_kb(pid, "Pss_Anon") for pid in skerry_processes(server) if pid not in without_pods) / (MACHINES + 1)
    in_server = max(0, main_after - main_before) / MACHINES
    print(f"mixed_vm_in_server {in_server:.0f} kB")
    print(f"mixed_vm_anonymous {anonymous + in_server:.0f} kB")
    print(f"mixed_vm_alone {alone + in_server:.0f} kB")
    print(f"mixed_vm_each {together / (MACHINES + 1) + in_server:.0f} kB")
    print(f"mixed_vm_qemu {sum(pss_kb(guests.qemu_pid(server, name)) for name in names) / MACHINES / 1024:.0f} MB")
    server.close()


measure_idle("without")
measure_idle("with", *ALL_RUNTIMES)
measure_starts()
measure_machines()
