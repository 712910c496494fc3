#!/usr/bin/env python3
"""From pod to pod by a Service and directly, and how long a pool's addresses are silent when their node is lost. Prints "name value unit"."""
import os, statistics, sys
sys.path.insert(1, os.path.dirname(os.path.abspath(__file__)) + "/../e2e/net/balancer")
from lan import *


def serve(listener):
    """In a process of its own: a byte is sent back, more is swallowed."""
    room = bytearray(1 << 20)
    while True:
        with listener.accept()[0] as peer:
            if peer.recv(1) == b"e":
                while peer.send(b"e") and peer.recv(1):
                    pass
            while peer.recv_into(room):
                pass


def connect(net, address):
    c = socket_in(net, socket.AF_INET)
    began = time.perf_counter()
    c.connect((address, 9000))
    return c, (time.perf_counter() - began) * 1e6


def measure(net, address):
    connects, trips = [], []
    for _ in range(100):
        c, took = connect(net, address)
        c.close()
        connects.append(took)
    with connect(net, address)[0] as c:
        for _ in range(3000):
            began = time.perf_counter()
            c.send(b"e")
            c.recv(1)
            trips.append((time.perf_counter() - began) * 1e6)
    with connect(net, address)[0] as c:
        block, sent, began = bytes(1 << 20), 0, time.perf_counter()
        while time.perf_counter() - began < 0.4:
            sent += c.send(block)
        return statistics.median(connects), statistics.median(trips), sent * 8e-9 / (time.perf_counter() - began)


def compare(plane, node):
    client, server = s.pod("from-" + plane, node), s.pod("to-" + plane, node, app="web")
    listener = socket_in(server, socket.AF_INET)
    listener.bind(("", 9000))
    listener.listen(1024)
    if (child := os.fork()) == 0:
        try:
            serve(listener)
        finally:
            os._exit(1)
    atexit.register(os.kill, child, signal.SIGKILL)
    service = s.must("POST", SERVICES, {"metadata": {"name": plane}, "spec": {
        "selector": {"pod": "to-" + plane}, "ports": [{"name": "p%d" % port, "port": port} for port in (8080, 9000)]}})["spec"]["clusterIP"]
    s.wait("the Service leads there", lambda: ask(client, service, 8080))
    ways = {"service": service, "direct": s.get(PODS, "to-" + plane, "status", "podIP")}
    rounds = [{way: measure(client, address) for way, address in ways.items()} for _ in range(5)]
    for way in ways:
        for i, (name, unit) in enumerate((("connect_us", "us"), ("round_trip_us", "us"), ("gbit", "Gbit/s"))):
            print("%s_%s_%s %.1f %s" % (way, plane, name, statistics.median(r[way][i] for r in rounds), unit))


s = Shop()
agent = s.second_node("--service-proxy=nftables")
compare("ebpf", "node-1")
compare("nftables", "node-2")

s.pools(default="addresses: [10.98.7.200, 'fd98:7::200']")
s.balance("web", 80, {"app": "web"})
for name, address in zip(("ipv4", "ipv6"), s.wait("it has addresses", lambda: s.addresses("web"))):
    gaps = []
    for _ in range(3):
        s.wait("one node answers, with both pods", lambda: holds(s.net.name, address) != holds(agent.net_name, address) and
               {who(s.client, address, 80) for _ in range(20)} == {"to-ebpf", "to-nftables"})
        port = "gate" if holds(s.net.name, address) else "node-2"
        began = time.monotonic()
        s.cut(port)
        while not ask(s.client, address, 80, 0.02):
            assert time.monotonic() - began < 30
        gaps.append(time.monotonic() - began)
        s.switch.plug(port)
    print("failover_%s_ms %.0f ms" % (name, max(gaps) * 1000))
