#!/usr/bin/env python3
"""A cluster whose pods and nodes have IPv6 alone, over two sites; a node's address changes."""
from sites import *

s = Sites("fd98:7::1:1", "--cluster-cidr", "fd42::/56", "--service-cidr", "fd43::/112")
s.add_node(3)
s.run_pods(1, 3)
check(len(s.pod[3].addresses) == 1 and s.pod[3].addresses[0].startswith("fd42:"), "a pod has one address: %s" % s.pod[3].addresses)
s.until("the narrow link is found", lambda: "mtu lock %d" % (NARROW - 70) in s.hosts[1].run("ip", "-6", "route"))
s.until("pods talk by VXLAN over IPv6", lambda: s.talk(1, 3) and s.talk(3, 1))
s.until("the server reaches a pod's node, and its hosts file names it", lambda: s.pod[3].addresses[0] + "\tpod-3" in s.kubectl("exec", "pod-3", "--", "cat", "/etc/hosts"))
s.hosts[3].ip("addr add fd98:9::2:3/64 dev eth0", "addr del fd98:9::1:3/64 dev eth0")
s.until("and when a machine has another address", lambda: s.talk(1, 3) and s.talk(3, 1))
done()
