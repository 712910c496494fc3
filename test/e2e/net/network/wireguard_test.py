#!/usr/bin/env python3
"""WireGuard between three nodes, one of them behind NAT. Where the kernel has none, `make test-wireguard` runs this on another."""
from sites import *
from lib import skip

if sh("unshare", "--net", "ip", "link", "add", "wg", "type", "wireguard", check=False).returncode != 0:
    skip("this kernel has no WireGuard")
s = Sites(IP + ",fd98:7::1:1", "--cluster-cidr", "10.42.0.0/16,fd42::/56", "--service-cidr", "10.43.0.0/16,fd43::/112", "--flannel-backend", "wireguard-native")
s.router.ip("route del 10.98.9.0/24")
s.far.nft("table ip nat { chain out { type nat hook postrouting priority 100; oif wan masquerade random; }; }")
s.add_node(2)
s.add_node(3, "--path-mtu", str(NARROW))
s.run_pods(1, 2, 3)
s.hosts[1].nft("""table inet spy { counter plain {}; chain in { type filter hook prerouting priority -500; iif eth0 udp dport 8472 counter name plain;
                  iif eth0 ip saddr 10.42.0.0/16 counter name plain; iif eth0 ip6 saddr fd42::/56 counter name plain; }; }""")
s.until("pods on one link talk", lambda: s.talk(1, 2) and s.talk(2, 1))
s.until("a pod behind NAT is reached", lambda: s.talk(1, 3) and s.talk(2, 3) and s.talk(3, 1))
s.until("and its node by the server", lambda: "through" == s.kubectl("exec", "pod-3", "--", "echo", "through").strip())

KEY = "skerry.io/wireguard-key"
key = lambda: s.must("GET", NODES + "node-2")["metadata"]["annotations"].get(KEY)
old = key()
s.patch(NODES + "node-2", {"metadata": {"annotations": {KEY: None}}})
s.until("a node whose key is removed makes another", lambda: key() not in (None, old))
s.until("and takes it into use", lambda: not os.path.exists(s.agents[2].dir + "/data/agent/network/wireguard.key.next"))
s.until("with which pods talk", lambda: s.talk(1, 2) and s.talk(2, 3))

s.hosts[2].ip("link del " + s.link(2, "wg"))
s.until("a deleted device comes back", lambda: s.talk(2, 1))
s.restart_with()
s.until("after the server's restart the pod behind NAT is reached", lambda: s.talk(1, 3))
check("packets 0 " in s.hosts[1].nft("list counter inet spy plain"), "nothing came in plain text")

s.restart_with("--flannel-backend", "vxlan")
s.until("back to VXLAN", lambda: s.link(2, "wg") not in s.hosts[2].ip("link") and s.talk(1, 2))
done()
