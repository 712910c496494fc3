#!/usr/bin/env python3
"""A full queue drops the oldest logs and counts them, and only alerts pass the limits of the uplink."""
from pathlib import Path

from lib import SKERRY, Server, check, done, sh
from lib.telemetry import FAST, OTLP_URL, Collector, count, event, fault, pod
from lib.workloads import CORE

LINES, NEVER = 1200, "* * 29 2 *"

s = Server("--telemetry-otlp-url", OTLP_URL, "--telemetry-queue-size=4Mi", "--container-log-max-size=100Mi", *FAST, "--uplink-hours", NEVER, node=True)
collector = Collector()
s.wait_node()


def logs(what):
    return count(s, s.name, what, "logs")


for flag, words in (("--telemetry-otlp-url=collector:4318", "http:// or https://"), (f"--telemetry-otlp-url={OTLP_URL}/v1/logs", "leave out /v1/logs"),
                    ("--telemetry-collect=log", "is not one of"), ("--telemetry-label=a.b=c", "NAME=VALUE"), ("--telemetry-queue-size=1Mi", "4Mi")):
    ended = sh(SKERRY, "server", *s.own, "--config=/dev/null", flag, check=False)
    check(ended.returncode != 0 and words in ended.stderr, f"{flag} is refused: {ended.stderr}")

s.until("a pod floods its log", lambda: s.must("POST", CORE + "pods", pod("flood", f"base64 -w 8000 </dev/urandom | head -n {LINES - 1}; echo newest")))
s.until("all its lines are queued", lambda: logs("queued_total") == LINES)
size = sum(file.stat().st_size for file in Path(s.dir, "data/telemetry").glob("*-*"))
check(3 << 20 < size <= 4 << 20, f"the queue stays within its size: {size}")
s.until("the loss is reported", lambda: "logs were dropped, because the queue is full" in fault(s, s.name))
s.must("POST", CORE + "events", event("Fire", "Warning"))
s.until("an alert does not wait for the off-peak window", lambda: collector.having("k8s.event.reason", "Fire"))
check(collector.having("service.instance.id", s.must("GET", "/api/v1/namespaces/kube-system")["metadata"]["uid"] + "/alerts"), "it has a stream of its own")
check(logs("sent_total") == 0 and not collector.having("k8s.event.reason", "Scheduled"), "all else does")

s.stop()
s.argv[-2:] = ["--uplink-budget", "2MB/week"]
s.start()
s.until("logs use most of a budget", lambda: "skerry_uplink_used_bytes" in (text := s.kubectl("get", "--raw", f"/api/v1/nodes/{s.name}/proxy/metrics"))
        and float(text.split("\nskerry_uplink_used_bytes ")[1].split()[0]) >= 1.6e6)
s.must("POST", CORE + "events", event("Flood", "Warning"))
s.until("then alerts still pass", lambda: collector.having("k8s.event.reason", "Flood"))
check(logs("waiting_bytes") > 1e6, "while the other logs wait")

s.stop()
del s.argv[-2:]
s.start()
s.until("without a limit they are sent", lambda: b"newest" in collector.lines_of("flood") and logs("waiting_bytes") == 0)
sent, dropped = logs("sent_total"), logs("dropped_total")
check(dropped > 0 and sent + dropped == LINES and sent <= len(set(collector.lines_of("flood"))), f"each line is counted once: {sent} + {dropped}")
done()
