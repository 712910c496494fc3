#!/usr/bin/env python3
"""Requests go on when a pod's machine loses power while its endpoint is still listed as ready.

The pod is at an address whose packets are dropped from then on, in both directions and without any error."""
import socket
import time
from concurrent.futures import ThreadPoolExecutor

from shop import IP, Echo, Pod, Shop, ask, check, done, sh

LOST = "10.98.8.1"
# Far below the timeouts that would apply otherwise: 60 s of silence, and in this test also 60 s for connecting.
LIMIT_S = 30
s = Shop()
sh("ip", "address", "add", LOST + "/32", "dev", "lo")
sh("nft", "add table ip power; add chain ip power cut { type filter hook input priority 0; }")
alive, lost = Pod("alive"), Pod("lost", address=LOST)
for name in "connecting", "pooled", "waiting", "posting", "socket":
    s.service(name, lost.port, address=LOST)
    s.ingress(name, name, {"proxy-connect-timeout": "60"})
    s.serves(name)


def timed(what, function):
    begun = time.monotonic()
    result = function()
    took = time.monotonic() - begun
    print("%s: %.1f s" % (what, took), flush=True)
    return result if took < LIMIT_S else None


def add_living_pod(name):
    s.must("POST", "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices", {
        "metadata": {"name": name + "-alive", "labels": {"kubernetes.io/service-name": name}},
        "addressType": "IPv4", "ports": [{"port": alive.port}], "endpoints": [{"addresses": [IP]}]})
    s.until("both pods of %s answer" % name, lambda: ask(name).said.get("pod") == "alive")


def ten(name, **options):
    return [answer.said.get("pod", answer.status) for answer in (ask(name, **options) for _ in range(10))]


def until_closed(sock):
    try:
        while True:
            sock.sendall(b"ping")
            if not sock.recv(1000):
                return True
    except OSError as error:
        return isinstance(error, ConnectionError)


pool = ThreadPoolExecutor(8)
tunnel = socket.create_connection((IP, 80), timeout=60)
tunnel.sendall(b"GET /socket HTTP/1.1\r\nHost: socket\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n")
check(tunnel.recv(1000).startswith(b"HTTP/1.1 101"), "a WebSocket is open")
alive.RequestHandlerClass = type("Prompt", (Echo,), {"silent": lambda self, _: self.wfile.write(b"HTTP/1.0 200 X\r\n\r\n")})
waiting = pool.submit(ask, "waiting", "/silent")
s.until("the pod has received a request", lambda: ("/silent", 0) in lost.seen)
for name in "connecting", "pooled", "waiting", "posting":
    add_living_pod(name)
time.sleep(7)  # Longer than it takes to detect a lost pod, and than a connection stays in the pool.
check(not waiting.done(), "a slow pod is not taken for a lost one")

for name in "pooled", "posting":
    check(set(ten(name)) == {"alive", "lost"}, "there is a pooled connection to each pod of " + name)
sh("nft", "add rule ip power cut ip daddr %s drop; add rule ip power cut ip saddr %s drop" % (LOST, LOST))
results = {what: pool.submit(timed, what, function) for what, function in {
    "connecting": lambda: ten("connecting", body=b"order"),
    "pooled": lambda: ten("pooled"),
    "posting": lambda: ten("posting", body=b"order"),
    "waiting": lambda: waiting.result().status,
    "socket": lambda: until_closed(tunnel)}.items()}
got = {what: future.result() for what, future in results.items()}
check(got["connecting"] == ["alive"] * 10, "a request that cannot connect goes to another pod: %s" % got["connecting"])
check(got["pooled"] == ["alive"] * 10, "so does a GET on a pooled connection: %s" % got["pooled"])
check(got["waiting"] == 200, "and one that the lost pod had acknowledged: %s" % got["waiting"])
check(got["posting"] and got["posting"].count("alive") >= 9 and set(got["posting"]) <= {"alive", 502},
      "only a POST that the lost pod may have received fails, and the pod is then avoided: %s" % got["posting"])
check(got["socket"], "a WebSocket to the lost pod is closed, so that its client can reconnect")

sh("nft", "delete table ip power")
s.until("a pod that returns gets requests again", lambda: ask("pooled").said.get("pod") == "lost")
done()
