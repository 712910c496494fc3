#!/usr/bin/env python3
"""1,000 network policies and 1,000 pods, 50 of which run here: how soon a change is in force, and what a connection costs. Prints "name value unit"."""
import http.client, os, statistics, sys
sys.path.insert(1, os.path.dirname(os.path.abspath(__file__)) + "/../e2e/net/policy")
from tenants import *

SPACES, APPS, HERE = 10, 100, 5
own_mounts()
c = Tenants("--node-monitor-grace-period", "1h", node=True)
c.wait_node()
ranges = []
for n in range(SPACES):
    c.namespace("t%d" % n, {"tenant": str(n)})
    c.must("POST", NODES, {"metadata": {"name": "far-%d" % n}})
    ranges.append(poll(lambda: c.get(NODES, "far-%d" % n, "spec", "podCIDR")).rsplit(".", 1)[0])
for n in range(SPACES):
    for app in range(APPS):
        c.pod("t%d" % n, "a%d" % app, "node-1" if app < HERE else "far-%d" % (app % SPACES))
        if app >= HERE:
            c.patch("/api/v1/namespaces/t%d/pods" % n, "a%d/status" % app,
                    status={"podIPs": [{"ip": "%s.%d" % (ranges[app % SPACES], 2 + n * SPACES + app // SPACES)}]})
client, server, *_ = [c.place("t%d" % n, "a%d" % app) for n in range(SPACES) for app in range(HERE)]
listener, inbox = server.listen(80), server.listen(81, socket.SOCK_DGRAM)


def connection_us():
    times = []
    for _ in range(3000):
        s = client.open(socket.AF_INET, socket.SOCK_STREAM)
        s.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        began = time.perf_counter()
        s.connect((server.addresses[0], 80))
        times.append(time.perf_counter() - began)
        drain(listener), s.close()
    return statistics.median(times) * 1e6


def policy(n, app, *ports):
    peers = [{"podSelector": labelled(app="a%d" % ((app + step) % APPS))} for step in (-1, 1)] + [{"namespaceSelector": labelled(tenant=str((n + 1) % SPACES))}]
    return json.dumps({"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": "a%d" % app}, "spec": {
        "podSelector": labelled(app="a%d" % app), "ingress": [{"from": peers, "ports": [{"port": "http"}, *ports]}], "egress": [{"to": peers}]}})


def allow(n, app, *ports):
    """On one connection: a handshake is no part of a change."""
    api.request("PATCH", POLICIES % ("t%d" % n) + "/a%d?fieldManager=bench" % app, policy(n, app, *ports).encode(), {"Content-Type": "application/apply-patch+yaml"})
    answer = api.getresponse()
    said = answer.read()
    assert answer.status // 100 == 2, said


print("policy_connection_without_us %.1f us" % connection_us())
api = http.client.HTTPSConnection(c.host, c.port, context=c.context(tuple(c.dir + "/data/server/tls/client-admin." + end for end in ("crt", "key"))))
for n in range(SPACES):
    for app in range(APPS):
        allow(n, app)
sender = client.open(socket.AF_INET, socket.SOCK_DGRAM)


def until_open(wanted):
    """A veth delivers before sendto() returns."""
    end = time.monotonic() + 60
    while sender.sendto(b"x", (server.addresses[0], 81)) and bool(drain(inbox)) != wanted:
        assert time.monotonic() < end
        time.sleep(0.0005)


assert poll(lambda: len(c.must("GET", "/apis/skerry.io/v1/networkidentities")["items"]) >= SPACES * APPS)
until_open(False)
time.sleep(1)
print("policy_connection_us %.1f us" % connection_us())
times = []
api.close(), api.connect()
for i in range(100):
    began = time.perf_counter()
    allow(0, 1, *[{"port": 81, "protocol": "UDP"}] * (i % 2 == 0))
    until_open(i % 2 == 0)
    times.append(1000 * (time.perf_counter() - began))
    time.sleep(0.05)
print("policy_change_ms %.1f ms\npolicy_change_most_ms %.1f ms" % (statistics.median(times), max(times)))
