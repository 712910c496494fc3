#!/usr/bin/env python3
"""Nobody's body is read before the server knows who sends it, and whoever may send one cannot fill the memory with many."""
from lib import *
from lib import check_memory

s = Server(limit_mb=512)
s.namespace("low")
token = s.account_token("low", "editor", role="edit")


def begin(path, token=None, size=6 << 20):
    c = s.connect()
    who = "Authorization: Bearer %s\r\n" % token if token else ""
    c.sendall(("POST %s HTTP/1.1\r\nHost: x\r\n%sContent-Type: application/json\r\nContent-Length: %d\r\n\r\n" % (path, who, size)).encode())
    return c


def first_line(c):
    try:
        return c.recv(200).split(b"\r\n")[0].decode()
    except OSError as e:
        return repr(e)


PODS = "/api/v1/namespaces/low/pods"
check(" 401 " in first_line(begin(PODS)), "without credentials: refused by the head alone")
check(" 401 " in first_line(begin(PODS, "nonsense")), "with wrong ones too")
check(" 401 " in first_line(begin("/v1-skerry/join")), "joining as well")
check(" 403 " in first_line(begin("/api/v1/namespaces/default/pods", token)), "who may not create there: refused by the head alone")
c = begin(PODS, token, size=60000)
c.sendall(b'{"metadata":{"name":"p"},"spec":{"containers":[{"name":"c","image":"i"}]}}' + b" " * (60000 - 74))
check(" 201 " in first_line(c), "who may: the body is read")

held = []
block = b" " * (1 << 16)
for i in range(60):  # 5.9 MB each, and never the end
    try:
        c = begin(PODS, token)
        for _ in range(94):
            c.sendall(block)
    except OSError:
        pass  # refused meanwhile
    held.append(c)
    if not s.alive():
        break
check(s.alive(), "60 bodies that never end do not end the server")
if s.alive():
    with open(s.cgroup + "/memory.max_usage_in_bytes") as f:
        peak = int(f.read()) >> 20
    check_memory(peak < 300, "at most %d MB were in use" % peak)
    check(s.admin("GET", "/readyz")[0] == 200, "health checks are answered meanwhile")
    check(s.admin("DELETE", PODS + "/p")[0] == 200, "and deletions")
done()
