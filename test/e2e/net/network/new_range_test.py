#!/usr/bin/env python3
"""A Node is deleted while its machine is away, and another one gets its pod range."""
import ipaddress
import json
from pathlib import Path

from e2e.node.hosts.workloads import PODS, run, start
from lib import Lan, check, done, sh, temp_dir

SERVE = "mkdir /tmp/www; echo served >/tmp/www/index.html; exec httpd -f -h /tmp/www"


def range_of(name):
    return server.ask("GET", "/api/v1/nodes/" + name)[1].get("spec", {}).get("podCIDR")


def address_of(pod):
    code, found = server.ask("GET", PODS + pod)
    return found["status"].get("podIP", "0.0.0.0") if code == 200 else "0.0.0.0"


def fetches(client, pod):
    return "served" in run(server, client, f"timeout 2 wget -qO- http://{address_of(pod)} || true")


lan = Lan()
server = lan.machine().run("server")
manifests = temp_dir()
Path(manifests, "static.json").write_text(json.dumps({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "static"}, "spec": {
    "containers": [{"name": "c", "image": "skerry.local/busybox:1", "command": ["sh", "-c", SERVE]}]}}))
till = lan.agent(server, "--pod-manifest-path", manifests, name="till")
lan.until("its static pod has an address", lambda: address_of("static-till") != "0.0.0.0")
former = range_of("till")
till.stop()
server.must("DELETE", "/api/v1/nodes/till")
server.stop()
server.start()
kiosk = lan.agent(server, name="kiosk")
lan.until("another node gets the range", lambda: range_of("kiosk") == former and server.is_ready(kiosk))
start(server, "other", SERVE, nodeName="kiosk")

till.start()
new = ipaddress.ip_network(lan.until("the first one registers again", lambda: range_of("till")))
lan.until("the pod that kept running has an address in the new range", lambda: ipaddress.ip_address(address_of("static-till")) in new)
start(server, "fresh", SERVE, nodeName="till")
check(ipaddress.ip_address(address_of("fresh")) in new, "so has a new pod")
for client, pod in ("other", "static-till"), ("other", "fresh"), ("static-till", "other"), ("fresh", "other"):
    lan.until(f"{client} reaches {pod}", lambda client=client, pod=pod: fetches(client, pod))
check(f"{ipaddress.ip_network(former)[1]}/" not in sh(*till.inside, "ip", "addr").stdout, "the bridge has lost its former address")
lan.until("DNS answers", lambda: "10.43.0.1" in run(server, "fresh", "nslookup kubernetes.default.svc.cluster.local || true"))
done()
