#!/usr/bin/env python3
"""A node whose DNS server or service proxy cannot start is not Ready, names the cause, and recovers by itself."""
import contextlib
import pathlib
import socket

from lib import SKERRY, Server, check, done, sh, skip_check
from lib.kernel import runs_ebpf_services

s = Server(node=True)
s.wait_node(120)
has_ebpf = runs_ebpf_services()
if has_ebpf:
    s.until("the node starts its service proxy", lambda: "service addresses by " in s.tail(1 << 20))
    check("service addresses by ebpf" in s.tail(1 << 20), "it uses eBPF on a kernel that supports it, and does not fall back to nftables")


def ready():
    conditions = s.must("GET", "/api/v1/nodes/" + s.name)["status"]["conditions"]
    return next(c for c in conditions if c["type"] == "Ready")


def fails_with(cause):
    return lambda: ready()["status"] == "False" and cause in ready()["message"]


def stop_everything():
    s.stop()
    sh(SKERRY, "killall", *s.own)


# In the test's network namespace, every UDP port that the DNS server could take is in use.
stop_everything()
pathlib.Path("/proc/sys/net/ipv4/ip_local_port_range").write_text("40000 40899")
with contextlib.ExitStack() as taken:
    for port in 10053, *range(40000, 40900):
        taken.enter_context(socket.socket(type=socket.SOCK_DGRAM)).bind(("", port))
    s.start()
    s.until("the node is not Ready without DNS", fails_with("the cluster's DNS does not start"))
    check("DNS does not start" in sh(SKERRY, "check-config", *s.own, check=False).stdout, "check-config names the cause too")
s.until("it is Ready once a port is free", lambda: ready()["status"] == "True")

if has_ebpf:
    stop_everything()
    obstacle = pathlib.Path(s.dir, "run/bpf")
    obstacle.parent.mkdir(exist_ok=True)
    obstacle.touch()
    s.argv += ["--service-proxy", "ebpf"]
    s.start()
    s.until("the node is not Ready without the proxy", fails_with("Services do not work: "))
    obstacle.unlink()
    s.until("it is Ready once the proxy can start", lambda: ready()["status"] == "True")
else:
    skip_check("the proxy's failure needs a kernel that runs Services with eBPF")
done()
