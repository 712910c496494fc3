#!/usr/bin/env python3
"""Logs, events, samples and a pod's spans outlast an outage of the backends and a power cut, and alerts go first."""
import base64
import http.client
import time
from pathlib import Path

from lib import Lan, check, done, power, temp_dir
from lib.telemetry import FAST, OTLP_URL, REMOTE_WRITE_URL, Collector, Prometheus, count, event, fault, field, pod
from lib.workloads import CORE, ready_pods

SPAN = field(1, field(1, field(1, field(1, b"k8s.pod.name") + field(2, field(1, b"forged")))) + field(2, field(2, (
    field(1, b"t" * 16) + field(2, b"s" * 8) + field(5, b"checkout")))))

lan = Lan()
collector, prometheus = Collector(), Prometheus()
headers = Path(temp_dir(), "headers")
headers.write_text("# The backend's key\r\nX-Key: first\r\n")
collector.key = "first"
machine = lan.machine()
disk = power.Disk(machine, 300)
machine.run("server", "--telemetry-otlp-url", OTLP_URL, "--telemetry-otlp-headers-file", str(headers), "--telemetry-remote-write-url", REMOTE_WRITE_URL,
            "--telemetry-label=cluster=oslo", "--container-log-max-size=64Ki", *FAST, node=True)


def run(name, script, **more):
    lan.until("the default ServiceAccount exists", lambda: machine.admin("GET", CORE + "serviceaccounts/default")[0] == 200)
    machine.must("POST", CORE + "pods", pod(name, script, **more))
    lan.until("it runs", lambda: ready_pods(machine, name))


def inside(name, script):
    return machine.kubectl("exec", name, "--", "sh", "-c", script)


def post_from_pod(body, content_type="application/x-protobuf"):
    request = f"POST /v1/traces HTTP/1.1\r\nHost: node\r\nConnection: close\r\nContent-Type: {content_type}\r\nContent-Length: {len(body)}\r\n\r\n"
    encoded = base64.b64encode(request.encode() + body).decode()
    script = f"echo {encoded} | base64 -d >/tmp/r; nc {machine.host} 4318 -e sh -c 'cat /tmp/r; cat >/tmp/answer'; tr -cd ' -~' </tmp/answer"
    return inside("till", script)


def numbered(first, last):
    return {b"line %d" % number for number in range(first, last + 1)}


print("while the backends answer")
run("till", r"""for n in $(seq 1 3000); do echo line $n; done
head -c 40000 /dev/zero | tr '\0' x; echo; printf 'caf\351\n' >&2""")
run("private", "echo secret", annotations={"fluentbit.io/exclude": "true"})
lan.until("its lines arrive", lambda: {b"x" * 40000, b"caf\xe9"} | numbered(1, 3000) <= set(collector.lines_of("till")))
attributes = next(item.attributes for item in collector.items if item.body == b"caf\xe9")
check({"k8s.namespace.name": "default", "k8s.container.name": "c", "k8s.node.name": machine.name, "service.name": "till", "log.iostream": "stderr",
       "cluster": "oslo"}.items() <= attributes.items(), f"with their origin: {attributes}")
lan.until("the log is rotated", lambda: list(Path(machine.dir, "log/pods").glob("default_till_*/c/0.log.*")))
inside("till", "echo line 3001 >/proc/1/fd/1")
lan.until("the new file is followed", lambda: b"line 3001" in collector.lines_of("till"))
check(len(collector.lines_of("till")) == 3003, "and no line has arrived twice")
for name in (f"brief-{number}" for number in range(4)):
    template = pod(name, f"echo {name}; exit")
    template["spec"]["restartPolicy"] = "Never"
    machine.must("POST", "/apis/batch/v1/namespaces/default/jobs", {"metadata": {"name": name}, "spec": {"ttlSecondsAfterFinished": 0, "template": template}})
    lan.until("the line of a pod that is deleted as soon as it ends arrives", lambda name=name: any(
        item.body == name.encode() for item in collector.having("service.name", name)))
lan.until("events arrive", lambda: collector.having("k8s.event.reason", "Scheduled"))
lan.until("the node's metrics arrive", lambda: prometheus.value('container_memory_working_set_bytes{pod="till",cluster="oslo"}'))
check(not fault(machine, machine.name), "the node reports no fault")

check("OTEL_EXPORTER_OTLP_PROTOCOL" in post_from_pod(b"{}", "application/json"), "JSON is refused with the remedy")
check(" 400 " in post_from_pod(b"\x0a\x7f"), "a malformed request is refused")
inside("till", f"nc {machine.host} 4318 -e sh -c 'printf \"$0\"; cat >/dev/null' "
       "'POST /v1/metrics HTTP/1.1\\r\\nHost: node\\r\\nContent-Type: application/x-protobuf\\r\\nContent-Length: 9000000\\r\\n\\r\\n'")
lan.until("one that is too large is counted", lambda: count(machine, machine.name, "dropped_total", "metrics") == 1)
stranger = http.client.HTTPConnection(machine.host, 4318, timeout=60)
stranger.request("POST", "/v1/traces", SPAN, {"Content-Type": "application/x-protobuf"})
check(stranger.getresponse().status == 403, "and so is another host")

print("while they do not")
collector.key = "second"
prometheus.stop()
offline = time.time()
inside("till", "for n in $(seq 3002 3500); do echo line $n; done >/proc/1/fd/1")
machine.must("POST", CORE + "events", event("Routine", "Normal"))
machine.must("POST", CORE + "events", event("Fire", "Warning"))
run("brief", "echo last words")
lan.until("the node reports both backends", lambda: "401" in fault(machine, machine.name) and "samples are waiting" in fault(machine, machine.name))
check("TelemetryImpaired" in machine.skerry("status").stdout, "and so does skerry status")
lan.until("the lines are queued", lambda: count(machine, machine.name, "queued_total", "logs") == 3003 + 4 + 499 + 1)
machine.kubectl("delete", "pod", "brief")
check(" 200 " in post_from_pod(SPAN), "a span is accepted")
cut = time.time()
disk.cut_power()

print("after the power cut")
headers.write_text("X-Key: second\n")
prometheus.start()
collector.items.clear()
power.plug_in(machine)
machine.start()
lan.until("all lines arrive", lambda: numbered(3002, 3500) <= set(collector.lines_of("till")))
lan.until("those of a deleted pod too", lambda: b"last words" in collector.lines_of("brief"))
lan.until("and the span, under the name of its real pod", lambda: [item for item in collector.having("k8s.pod.name", "till") if item.body == b"checkout"])
lan.until("and the events", lambda: collector.having("k8s.event.reason", "Routine"))
bodies = [item.body for item in collector.items]
check(bodies.index(b"Fire") < min(bodies.index(body) for body in (b"Routine", b"line 3002", b"checkout")), "the alert was first")
check(not collector.lines_of("private"), "an excluded pod has sent nothing")
window = f'count_over_time(node_memory_working_set_bytes[{int(cut - offline)}s] @ {cut})'
lan.until("Prometheus has samples from the outage", lambda: prometheus.value(window))
# The server sends the queue before its node has started.
lan.until("the node answers", lambda: machine.ask("GET", f"/api/v1/nodes/{machine.name}/proxy/healthz", raw=True)[0] == 200)
check(count(machine, machine.name, "dropped_total", "logs") == 0, "no line is counted as dropped")
done()
