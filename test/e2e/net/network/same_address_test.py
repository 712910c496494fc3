#!/usr/bin/env python3
"""Two nodes at different sites have the same private address. Pod traffic, logs and exec reach the right one.

node-2 has its external address on an interface. node-3 is behind NAT, with the VXLAN port forwarded. Neither has a zone.
"""
import array
import fcntl
import struct

from lib import IP, Sites, check, done
from sites import NODES, PODS

SHARED = "192.168.1.7"
SIOCETHTOOL, ETHTOOL_STXCSUM = 0x8946, 0x17


def complete_checksums(host):
    """As on a cable. A veth hands unfinished checksums to the router, whose NAT then corrupts that of a VXLAN packet."""
    request = array.array("I", [ETHTOOL_STXCSUM, 0])
    with host.socket(IP) as control:
        fcntl.ioctl(control, SIOCETHTOOL, struct.pack("16sP16x", b"eth0", request.buffer_info()[0]))


s = Sites(IP)
for n in 1, 2, 3:
    complete_checksums(s.hosts[n])
s.hosts[2].ip("link add lan0 up type veth peer name lan1", "link set lan1 up", f"addr add {SHARED}/24 dev lan0")
s.far.ip("addr add 192.168.1.1/24 dev lan")
s.hosts[3].ip("addr flush dev eth0", f"addr add {SHARED}/24 dev eth0", "route add default via 192.168.1.1")
s.far.nft(f"""table ip nat {{
    chain in {{ type nat hook prerouting priority -100; iifname wan udp dport 8472 dnat to {SHARED}; }}
    chain out {{ type nat hook postrouting priority 100; oifname wan masquerade; }}
}}""")
for n, external in (2, "10.98.7.12"), (3, "10.98.8.2"):
    s.add_node(n, "--node-ip", SHARED, "--node-external-ip", external, "--path-mtu", "1400")
s.run_pods(1, 2, 3)
for n in 2, 3:
    check({"type": "InternalIP", "address": SHARED} in s.must("GET", f"{NODES}node-{n}")["status"]["addresses"], f"node-{n} has the address")
    check(s.kubectl("exec", f"pod-{n}", "--", "cat", "/etc/hostname").strip() == f"pod-{n}", f"exec reaches pod-{n}")
    check(s.admin("GET", f"{PODS}/pod-{n}/log")[0] == 200, f"the log of pod-{n} is served")
for a, b in (1, 2), (2, 1), (1, 3), (3, 1), (2, 3), (3, 2):
    s.until(f"pod-{a} reaches pod-{b}", lambda a=a, b=b: s.talk(a, b))
done()
