#!/usr/bin/env python3
"""A Debian guest from a registry: cloud-init writes its page from a Secret, and nginx serves it behind an Ingress. It shuts down
when its pod is deleted, and boots from its claim again with another address. `make test-debian-vm` runs this."""
import subprocess
import time

from lib import IP, Server, check, done, guests, require
from lib.guests import PODS

NAMESPACE = "/api/v1/namespaces/default"
BOOT_SECONDS = 1200
USER_DATA = """#cloud-config
write_files:
- path: /var/www/html/index.html
  content: The till is open.
- path: /var/lib/cloud/scripts/per-boot/report
  permissions: "0755"
  content: |
    #!/bin/sh
    cd /var/www/html
    echo "$(hostname) $(getent hosts till | cut -d' ' -f1) $(getent hosts kubernetes.default.svc.cluster.local | cut -d' ' -f1)" >>boots
    touch /run/reported
    ln -sf /run/reported ready
runcmd:
- echo once >>/var/www/html/first-boots
"""

guest = guests.disk("debian")
server = Server("--enable-runtime", "vm", node=True)
image = guests.push(guest, guests.start_registry() + "/debian:12")
guests.wait_for_class(server)
server.must("POST", NAMESPACE + "/secrets", {"metadata": {"name": "seed"}, "stringData": {"user-data": USER_DATA}})
service = server.must("POST", NAMESPACE + "/services", {"metadata": {"name": "till"}, "spec": {"selector": {"app": "till"}, "ports": [{"port": 80}]}})
server.must("POST", "/apis/networking.k8s.io/v1/namespaces/default/ingresses", {"metadata": {"name": "till"}, "spec": {"rules": [{
    "host": "till.example.com",
    "http": {"paths": [{"path": "/", "pathType": "Prefix", "backend": {"service": {"name": "till", "port": {"number": 80}}}}]}}]}})
api_address = server.must("GET", NAMESPACE + "/services/kubernetes")["spec"]["clusterIP"]
report = f"till-0 {service['spec']['clusterIP']} {api_address}"


def through_ingress(path: str) -> str | None:
    return guests.fetch(IP, path, host="till.example.com")


def boot(began: float) -> str:
    address = guests.wait_ready(server, "till-0", BOOT_SECONDS)
    print(f"  ready after {time.monotonic() - began:.0f} s")
    require("the Ingress serves the page that cloud-init wrote", lambda: through_ingress("/") == "The till is open.")
    return address


def shut_down() -> None:
    with subprocess.Popen(server.command("logs", "-f", "till-0"), stdout=subprocess.PIPE, text=True, errors="replace") as console:
        assert console.stdout
        console.stdout.readline()
        began = time.monotonic()
        server.patch(guests.STATEFUL_SETS + "/till", {"spec": {"replicas": 0}})
        check("reboot: Power down" in console.stdout.read(), "the guest shuts down when its pod is deleted")
    server.until("the pod is gone", lambda: server.admin("GET", PODS + "/till-0")[0] == 404)
    print(f"  gone after {time.monotonic() - began:.0f} s")


machine = guests.pod("till", image, resources={"requests": {"memory": "512Mi"}},
                     readinessProbe={"httpGet": {"port": 80, "path": "/ready"}, "periodSeconds": 2, "timeoutSeconds": 10})
guests.mount(machine, "/cloud-init", "seed", secret={"secretName": "seed"})
server.must("POST", guests.STATEFUL_SETS, guests.stateful_set(machine, {"boot": "/disk"}, size="2Gi"))
first = boot(time.monotonic())
check(through_ingress("/boots") == report, f"the guest has the pod's name and resolves Services: {through_ingress('/boots')}")
shut_down()

# This pod takes the machine's address if the node hands it out again.
server.must("POST", PODS, {"metadata": {"name": "other"}, "spec": {"containers": [{"name": "web", "image": "skerry.local/demo:1"}]}})
server.until("another pod runs", lambda: guests.ready_address(server, "other"))
server.patch(guests.STATEFUL_SETS + "/till", {"spec": {"replicas": 1}})
check(boot(time.monotonic()) != first, "the second boot has another address")
check(through_ingress("/boots") == f"{report}\n{report}", "the guest has its files, and resolves Services again")
check(through_ingress("/first-boots") == "once", "cloud-init has not taken it for a new instance")
shut_down()
done()
