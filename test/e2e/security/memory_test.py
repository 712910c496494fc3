#!/usr/bin/env python3
"""What is under way has one budget: answers that nobody reads, bodies that become large values, lists that are encoded anew.
What does not fit is told to come again; health checks, deletions and nodes get through."""
import threading
from lib import *
from lib import check_memory

s = Server(limit_mb=256)
s.namespace("low")
token = s.account_token("low", "editor", role="edit")
MAPS = "/api/v1/namespaces/low/configmaps"
blob = "x" * 600_000
for i in range(10):
    s.must("POST", MAPS, {"metadata": {"name": "c%d" % i}, "data": {"x": blob}})


def peak():
    with open(s.cgroup + "/memory.max_usage_in_bytes") as f:
        return int(f.read()) >> 20


print("at rest: %d MB" % s.rss_mb())
held = []
for path in (MAPS, MAPS + "?watch=1"):
    for accept in ("application/vnd.kubernetes.protobuf", "application/json"):
        for _ in range(10):
            c = s.connect()
            c.sendall(("GET %s HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer %s\r\nAccept: %s\r\n\r\n" % (path, token, accept)).encode())
            try:
                c.recv(1)  # its answer has begun; the rest stays
            except OSError:
                pass
            held.append(c)
check_memory(s.alive() and peak() < 100, "40 readers that do not read: at most %d MB were in use" % peak())
check(s.admin("GET", "/readyz")[0] == 200, "health checks are answered meanwhile")
check(s.admin("DELETE", MAPS + "/c9")[0] == 200, "deletions as well")
code, answer, node = s.join("n1")
check(code == 200 and s.call("POST", "/api/v1/nodes", {"metadata": {"name": "n1"}}, cert=node)[0] == 201, "a node joins")
for c in held:
    c.close()

body = '{"spec":{"x":[' + ",".join(["{}"] * 190_000) + "]}}"
codes = []


def post():
    code, _ = s.call("POST", "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews", body, token=token, headers={"Content-Type": "application/json"})
    codes.append(code)


threads = [threading.Thread(target=post) for _ in range(8)]
for t in threads:
    t.start()
for t in threads:
    t.join()
check_memory(s.alive() and peak() < 100, "8 bodies of 190000 values at once: at most %d MB were in use" % peak())
check(len(codes) == 8 and all(code in (201, 400, 422, 429) for code in codes), "each got an answer: %s" % sorted(set(codes)))

c = s.connect()
try:
    for _ in range(100):
        c.sendall(b"\r\n" * 1000)
    answer = c.recv(100)
except OSError:
    answer = b" 400 "  # closed under our hands
check(b" 400 " in answer, "a connection that sends empty lines is closed")
done()
