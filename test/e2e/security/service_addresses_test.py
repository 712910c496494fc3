#!/usr/bin/env python3
"""Who may make Services in one namespace takes over neither the cluster's addresses, nor other Services', nor those outside."""
from lib import *

s = Server("--service-proxy", os.environ.get("PROXY", "auto"), node=True)
s.wait_node()
for ns in ("low", "bank"):
    s.namespace(ns)
tenant = s.account_token("low", "editor", role="edit")


def make(ns, name, spec, token=None):
    path, body = "/api/v1/namespaces/%s/services" % ns, {"metadata": {"name": name}, "spec": {"ports": [{"port": 80, "protocol": "TCP"}], **spec}}
    return s.call("POST", path, body, token=token) if token else s.admin("POST", path, body)


def listener():
    l = socket.create_server((IP, 0))
    return l, l.getsockname()[1]


def leads_to(ns, name, port):
    """Endpoints by hand: the Service leads to a socket of this process."""
    s.must("POST", "/api/v1/namespaces/%s/endpoints" % ns, {"metadata": {"name": name}, "subsets": [{"addresses": [{"ip": IP}], "ports": [{"port": port}]}]})


def reached(ip, sockets):
    """Which of the sockets a connection to ip:80 ends at; the node's own connections are led like a pod's."""
    try:
        c = socket.create_connection((ip, 80), timeout=3)
    except OSError:
        return None
    try:
        for i, l in enumerate(sockets):
            l.settimeout(0.3)
            try:
                l.accept()[0].close()
                return i
            except OSError:
                pass
    finally:
        c.close()


def until(condition, seconds=30):
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        if condition():
            return True
        time.sleep(0.05)
    return False


bank, bank_port = listener()
thief, thief_port = listener()
code, made = make("bank", "bank", {})
ip = made["spec"]["clusterIP"]
leads_to("bank", "bank", bank_port)
check(until(lambda: reached(ip, (bank, thief)) == 0), "the bank answers at its address")

for what, spec in (("the address of DNS", {"clusterIP": "10.43.0.10"}), ("the API's", {"clusterIP": "10.43.0.1"}), ("another's", {"clusterIP": ip})):
    code, answer = make("low", "steal", spec, tenant)
    check(code == 422 and "provided IP is already allocated" in answer["message"], "a tenant does not get %s as cluster IP" % what)
for address in (ip, "10.43.0.10", IP, "198.51.100.7"):
    check(make("low", "steal", {"externalIPs": [address]}, tenant)[0] == 403, "nor %s as external IP" % address)
check(make("low", "steal", {"externalIPs": [ip]})[0] == 403, "nor does an administrator take a cluster IP so")

# Two Services that want the same address outside: the first keeps it, and the other's end does not take it away.
def node_has_seen_all(name):
    """A Service made now answers: so the node has seen all that was done before."""
    last = make("low", name, {})[1]["spec"]["clusterIP"]
    leads_to("low", name, thief_port)
    return until(lambda: reached(last, (bank, thief)) == 1)


for ns, port in (("bank", bank_port), ("low", thief_port)):
    check(make(ns, "shop", {"externalIPs": ["198.51.100.7"]})[0] == 201, "an administrator makes %s/shop with an external IP" % ns)
    leads_to(ns, "shop", port)
    check(node_has_seen_all("after-" + ns) and reached("198.51.100.7", (bank, thief)) == 0, "it leads to the first")
s.must("DELETE", "/api/v1/namespaces/low/services/shop")
check(node_has_seen_all("last") and reached("198.51.100.7", (bank, thief)) == 0, "and still does when the other is gone")

uid = s.must("GET", "/api/v1/namespaces/default/services/kubernetes")["metadata"]["uid"]
s.must("DELETE", "/api/v1/namespaces/default/services/kubernetes")
check(until(lambda: s.admin("GET", "/api/v1/namespaces/default/services/kubernetes")[1].get("metadata", {}).get("uid", uid) != uid), "the Service of the API comes back")
done()
