#!/usr/bin/env python3
"""Pods of both families on three nodes at two sites: by VXLAN and by plain routes, through damage of every kind, and not by forgery."""
from sites import *
import struct

s = Sites(IP + ",fd98:7::1:1", "--cluster-cidr", "10.42.0.0/16,fd42::/56", "--service-cidr", "10.43.0.0/16,fd43::/112")
s.add_node(2)
s.add_node(3)
s.run_pods(1, 2, 3)
one, two, pod = s.hosts[1], s.hosts[2], s.pod
bridge, tunnel = s.link(2, "br"), s.link(2, "vx")

check([":" in a for a in pod[2].addresses] == [False, True], "a pod has an address of each family: %s" % pod[2].addresses)
s.until("pods on one link talk", lambda: s.talk(1, 2) and s.talk(2, 1))
for own, address, router, theirs in zip(("10.98.7.12", "fd98:7::1:2"), pod[2].addresses, ("10.98.7.1", "fd98:7::1"), pod[1].addresses):
    s.until("what leaves the cluster has the node's address " + own, lambda: pod[2].calls(s.router, router) == own)
    s.until("a host port leads to " + address, lambda: s.router.calls(pod[2], own, 7100, at=(address, 7000)) == router)
    s.until("a node reaches another's pod " + theirs, lambda: two.calls(pod[1], theirs))
check(two.sysctl("ipv6/conf/eth0/accept_ra") == "2", "the machine still listens to its routers")
check(two.sysctl("ipv6/conf/%s/accept_ra" % bridge) == "0" == pod[2].sysctl("ipv6/conf/eth0/accept_ra"), "nobody listens to pods as routers")

s.until("the narrow link to the other site is found", lambda: "mtu %d" % (NARROW - 50) in two.ip("route show match " + pod[3].addresses[0]))
s.until("pods of two sites talk", lambda: s.talk(2, 3) and s.talk(3, 1))
check(pod[2].segment <= NARROW - 50 - 60, "in segments that fit from the first: %d" % pod[2].segment)


def forged(sender, to, text):
    """A VXLAN packet for node-2, in which pod-1 seems to say `text` to pod-2."""
    inner = struct.pack("!HHHH", 7001, 7001, 8 + len(text), 0) + text
    head = struct.pack("!BBHHHBBH4s4s", 0x45, 0, 20 + len(inner), 0, 0, 64, 17, 0, *(socket.inet_aton(pod[n].addresses[0]) for n in (1, 2)))
    total = sum(struct.unpack("!10H", head)) % 0xffff
    mac = bytes.fromhex(json.loads(two.run("ip", "-j", "link", "show", tunnel))[0]["address"].replace(":", ""))
    with sender.socket(to, socket.SOCK_DGRAM) as out:
        out.sendto(struct.pack("!II", 8 << 24, 1 << 8) + mac + b"\2\0\0\0\0\1\x08\0" + head[:10] + struct.pack("!H", 0xffff - total) + head[12:] + inner, (to, 8472))


with pod[2].socket("0.0.0.0", socket.SOCK_DGRAM) as victim:
    victim.bind(("0.0.0.0", 7001))
    victim.settimeout(60)
    for who, sender in ("a stranger", s.router), ("a pod of another node", pod[1]), ("a pod of this node", pod[2]):
        for to in ["10.98.7.12"] + [pod[2].addresses[0].rsplit(".", 1)[0] + ".1"] * (sender is not s.router):
            forged(sender, to, who.encode())
    forged(one, "10.98.7.12", b"a node")
    heard = victim.recv(100).decode()
    check(heard == "a node", "VXLAN is taken only from a node: from " + heard)


def state():
    """All that Skerry has put into the kernel of node-2, without the numbers of links, and without the data path test's temporary links."""
    links = {l["ifname"]: (l["mtu"], "UP" in l["flags"], l.get("master"), sorted(a["local"] for a in l["addr_info"] if a["scope"] == "global"))
             for l in json.loads(two.run("ip", "-j", "addr")) if not l["ifname"].startswith(s.link(2, "_test"))}
    lines = two.run("sh", "-c", "ip route show proto 83; ip -6 route show proto 83; ip neigh show nud permanent; bridge fdb | grep dst", check=False)
    lines += two.run("nft", "list", "table", "inet", "skerry%s-pods" % s.agents[2].instance, check=False)
    return (links, sorted(lines.splitlines()), two.sysctl("ipv4/ip_forward"), two.sysctl("ipv6/conf/all/forwarding"))


whole = state()
veth = next(name for name in whole[0] if name.startswith("veth"))
for damage in ("nft flush ruleset", "nft flush chain inet skerry%s-pods postrouting" % s.agents[2].instance,
               "ip route flush proto 83; ip -6 route flush proto 83", "ip route flush dev " + bridge, "ip neigh flush nud permanent dev " + tunnel,
               "bridge fdb del %s dev %s" % (next(l for l in whole[1] if " dst 10.98.7.2 " in l).split()[0], tunnel),
               "ip link del " + tunnel, "ip addr flush dev " + bridge, "ip link set %s down" % bridge, "ip link del " + bridge,
               "ip link set %s nomaster" % veth, "ip link set %s down" % veth, "ip link del " + veth,
               "echo 0 >/proc/sys/net/ipv4/ip_forward", "echo 0 >/proc/sys/net/ipv6/conf/all/forwarding"):
    two.run("sh", "-c", damage)
    require("mended: " + damage, lambda: state() == whole and s.talk(1, 2), explain=lambda: "%s\n%s\n%s" % (whole, state(), s.explain()))

two.ip("link set eth0 mtu 1420")
s.until("running pods follow their machine's MTU", lambda: "mtu 1370" in pod[2].ip("link show eth0") and s.talk(1, 2))
two.ip("link set eth0 mtu 1500")
s.until("and back", lambda: "mtu 1450" in pod[2].ip("link show eth0"))

s.restart_with("--flannel-backend", "host-gw")
for hop, address in zip(("10.98.7.2", "fd98:7::1:1"), pod[1].addresses):
    s.until("host-gw: a node on the link is the next hop", lambda: "via %s dev eth0" % hop in two.ip("route get " + address))
s.until("pods talk without a tunnel, in full packets", lambda: s.talk(1, 2) and pod[1].segment > 1420)
s.until("the other site is reached by the tunnel", lambda: s.talk(2, 3) and s.talk(3, 1))

KEY = "skerry.io/wireguard-key"
code, _ = s.admin("PATCH", NODES + "node-2", {"metadata": {"annotations": {KEY: base64.b64encode(bytes(range(32))).decode()}}}, headers=MERGE)
check(code == 403, "not even an administrator sets a node's key")
if sh("nsenter", "--net=" + s.router.path, "ip", "link", "add", "wg", "type", "wireguard", check=False).returncode != 0:
    s.restart_with("--flannel-backend", "wireguard-native")
    s.until("a node says that its kernel has no WireGuard", lambda: "has no WireGuard" in json.dumps(s.must("GET", NODES + "node-2")["status"]["conditions"]))
    check(tunnel not in two.ip("link") and "proto 83" not in two.ip("route"), "nothing is left of the other backends")
    s.router.nft("table inet spy { counter plain {}; chain in { type filter hook prerouting priority 0; iif switch ip daddr 10.42.0.0/16 counter name plain; }; }")
    check(not s.talk(2, 3) and "packets 0 " in s.router.nft("list counter inet spy plain"), "no packet of a pod leaves in plain text")
    s.restart_with("--flannel-backend", "host-gw")
    s.until("with another backend pods talk again", lambda: s.talk(1, 2))

s.agents[2].stop()
two.run(SKERRY, "killall", *s.agents[2].own)
left = two.run("sh", "-c", "ip -br link | grep -e ^sk -e ^veth; ip route show proto 83; ip -6 route show proto 83; nft list tables")
check(left == "", "killall leaves nothing " + left)
check((two.sysctl("ipv6/conf/all/forwarding"), two.sysctl("ipv6/conf/eth0/accept_ra")) == ("0", "1"), "and sets the kernel's settings back")
done()
