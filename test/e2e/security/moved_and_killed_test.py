#!/usr/bin/env python3
"""A machine gets another address (DHCP), and its server is killed: names, Services and the node go on."""
import struct
from lib import *

s = Server("--node-ip=", node=True)
s.wait_node()


def resolves(name, seconds=5):
    """As a pod asks: once, with the patience that resolvers have."""
    u = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
    u.settimeout(seconds)
    try:
        u.connect(("10.43.0.10", 53))
        u.send(struct.pack(">6H", 7, 0x100, 1, 0, 0, 0) + b"".join(bytes([len(p)]) + p.encode() for p in name.split(".")) + b"\0\0\1\0\1")
        return struct.unpack(">6H", u.recv(2000)[:12])[3] > 0
    except OSError:
        return False
    finally:
        u.close()


def until(condition, seconds):
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        if condition():
            return True
        time.sleep(0.05)
    return False


API = "kubernetes.default.svc.cluster.local"
check(until(lambda: resolves(API, 1), 60), "names resolve")
web = socket.create_server(("0.0.0.0", 0))
web.settimeout(3)
service = s.must("POST", "/api/v1/namespaces/default/services", {"metadata": {"name": "web"}, "spec": {"ports": [{"port": 80}]}})["spec"]["clusterIP"]
s.must("POST", "/api/v1/namespaces/default/endpoints", {"metadata": {"name": "web"}, "subsets": [{"addresses": [{"ip": IP}], "ports": [{"port": web.getsockname()[1]}]}]})


def reached():
    try:
        with socket.create_connection((service, 80), timeout=3):
            web.accept()[0].close()
        return True
    except OSError:
        return False


check(until(reached, 60), "a Service answers")
s.kill()
check(all(resolves(API) and reached() for _ in range(50)), "with the server killed, names resolve and the Service answers")
s.start(wait=False)


def ready():
    try:
        return s.admin("GET", "/readyz")[0] == 200
    except (OSError, http.client.HTTPException):
        return False


names = connections = 0
while not ready():
    names += not resolves(API)
    connections += not reached()
names += sum(not resolves(API) for _ in range(50))
check(names == 0, "and while it starts again: names (%d lost)" % names)
check(connections == 0, "and connections (%d lost)" % connections)
s.wait_node()

MOVED = "10.98.7.77"
for change in (["addr", "del", IP + "/24", "dev", "eth0"], ["addr", "add", MOVED + "/24", "dev", "eth0"], ["route", "replace", "default", "via", "10.98.7.1"]):
    sh("ip", *change)


def trusted():
    context = ssl.create_default_context(cafile=s.dir + "/data/server/tls/server-ca.crt")
    try:
        context.wrap_socket(socket.create_connection((MOVED, 6443), timeout=3), server_hostname=MOVED).close()
        return True
    except (OSError, ssl.SSLError):
        return False


address = lambda: [a["address"] for a in s.must("GET", "/api/v1/nodes/node-1")["status"]["addresses"] if a["type"] == "InternalIP"]
api = lambda: [e["addresses"] for e in s.must("GET", "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices/kubernetes")["endpoints"]]
check(until(lambda: address() == [MOVED], 20), "the node says its new address")
check(until(lambda: api() == [[MOVED]], 20), "the API's Service leads there")
check(until(trusted, 20), "and its certificate names it")
done()
