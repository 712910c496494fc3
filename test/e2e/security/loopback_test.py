#!/usr/bin/env python3
"""What listens on a machine's 127.0.0.1 alone is reached by no pod, though the pods' bridge routes such addresses."""
from lib import *

s = Server(node=True)
s.wait_node()
listener = socket.create_server(("127.0.0.1", 7777))
everywhere = socket.create_server(("0.0.0.0", 7778))
bridge = next(l["ifname"] for l in json.loads(sh("ip", "-j", "link", "show", "type", "bridge").stdout))
gateway = next(a["local"] for l in json.loads(sh("ip", "-j", "-4", "addr", "show", "dev", bridge).stdout) for a in l["addr_info"])

# A pod that may send what it likes: a neighbour on the bridge, whose way to 127.0.0.1 leads over it.
pod = "sec-pod-" + secrets.token_hex(3)
sh("ip", "netns", "add", pod)
atexit.register(lambda: sh("ip", "netns", "del", pod, check=False))
sh("ip", "link", "add", "neighbour", "type", "veth", "peer", "name", "eth0", "netns", pod)
sh("ip", "link", "set", "neighbour", "master", bridge, "up")
sh("ip", "-n", pod, "addr", "add", gateway.rsplit(".", 1)[0] + ".250/24", "dev", "eth0")
sh("ip", "-n", pod, "link", "set", "eth0", "up")
sh("ip", "netns", "exec", pod, "sh", "-c", "echo 1 >/proc/sys/net/ipv4/conf/eth0/route_localnet")
sh("ip", "-n", pod, "route", "add", "127.0.0.1", "via", gateway, "dev", "eth0")


def reaches(address, port):
    program = "import socket; socket.create_connection((%r, %d), timeout=2)" % (address, port)
    return sh("ip", "netns", "exec", pod, sys.executable, "-c", program, check=False).returncode == 0


end = time.monotonic() + 30
while not reaches(gateway, 7778) and time.monotonic() < end:
    pass
check(time.monotonic() < end, "the pod reaches the machine's address on the bridge")
check(not reaches("127.0.0.1", 7777), "and not its loopback")
done()
