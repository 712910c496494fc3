#!/usr/bin/env python3
"""LoadBalancer Services as a client on the LAN meets them, in both families: on the node's addresses, from a pool, with rules deleted, with a node lost."""
from lan import *
from lib import skip_check
from lib.kernel import runs_ebpf_services

s = Shop()
a = s.pod("a", "node-1", app="web")
WEB = {"app": "web"}


def reached(name, addresses, port, net=s.client):
    return lambda: all(who(net, address, port) == name for address in addresses)


print("the node's own addresses")
answer(s.here, "host", 2222)
first = s.balance("first", 81, WEB)
s.wait("a Service gets them", lambda: s.addresses("first") == [IP, IP6])
s.wait("and is reached there", reached("a", [IP, IP6], 81))
s.wait("at its node port", reached("a", [IP, IP6], first["ports"][0]["nodePort"]))
s.wait("and from a pod at both cluster addresses", reached("a", first["clusterIPs"], 81, a))
s.wait("also at that of IPv4 by a socket of IPv6", reached("a", ["::ffff:" + first["clusterIP"]], 81, a))
signals = s.must("POST", SERVICES, {"metadata": {"name": "signals"}, "spec": {
    "ipFamilyPolicy": "RequireDualStack", "selector": WEB, "ports": [{"protocol": "SCTP", "port": 1, "targetPort": 2}]}})["spec"]
s.wait("cluster addresses lead SCTP, too", lambda: all(sctp_arrives(s.here, address, 1, a) for address in signals["clusterIPs"]))
s.balance("second", 81, {"app": "none"})
s.balance("ssh", 22, WEB)
s.balance("thief", 2222, WEB)
s.balance("foreign", 82, WEB, loadBalancerClass="example.com/other")
s.wait("who wants the same port, ssh's, or one on which the machine listens, is told",
       lambda: s.told("second", "PortTaken") and s.told("ssh", "PortReserved") and s.told("thief", "PortInUse"))
check(not s.addresses("second") and not s.addresses("ssh"), "the first two are pending")
s.wait("the machine keeps its port", reached("host", [IP, IP6], 2222))
check(s.get(SERVICES, "foreign", "status") == {"loadBalancer": {}}, "another class is left alone")

print("a greedy tenant")
s.namespace("greedy")
for name, count in [("huge", 2049)] + [("wide-%d" % i, 2000) for i in range(9)]:
    s.must("POST", SERVICES.replace("default", "greedy"), {"metadata": {"name": name}, "spec": {"ports": [{"name": "p%d" % p, "port": p + 1} for p in range(count)]}})
s.wait("is told what is beyond his share of the node", lambda: s.told("huge", "TooLarge") and any(s.told("wide-%d" % i, "TooLarge") for i in range(8, -1, -1)))
late = s.balance("late", 83, WEB)
s.wait("and leaves room for others", reached("a", [*late["clusterIPs"], IP], 83, a))
s.must("DELETE", SERVICES.replace("default", "greedy"))
s.patch(SERVICES, "first", spec={"ports": [{"port": 83}]})
s.wait("an older Service does not take a port that is given", lambda: s.told("first", "PortTaken"))
s.delete(SERVICES, "first"), s.delete(SERVICES, "late")
s.wait("the younger has the port when the older is gone", lambda: s.addresses("second"))

print("a pool")
s.pools(default="addresses: [10.98.7.200-10.98.7.201, 'fd98:7::200/127']")
s.wait("Services without a class move to the pool `default`", lambda: s.addresses("second") not in ([], [IP, IP6]))
for name in ("second", "ssh", "thief"):
    s.delete(SERVICES, name)
web = s.balance("web", 80, WEB, allocateLoadBalancerNodePorts=False)
VIPS = s.wait("a Service gets an address of each family", lambda: s.addresses("web"))
s.wait("and is reached there", reached("a", VIPS, 80))
check(not any(ask(s.client, address, 2222, 0.2) for address in VIPS), "the machine's own ports are not")
s.pod("porter", "node-1", [{"containerPort": 8080, "hostPort": 80}])
s.wait("a pod has its host port", reached("porter", [IP, IP6], 80))
s.wait("but not at the addresses of pools", reached("a", VIPS, 80))
s.delete(PODS, "porter")
s.patch(SERVICES, "web", spec={"loadBalancerSourceRanges": ["10.98.7.128/25", CLIENT6 + "/128"]})
s.wait("source ranges keep strangers out", lambda: not ask(s.client, VIPS[0], 80, 0.3) and who(s.client, VIPS[1], 80) == "a")
s.wait("pods, too", lambda: not ask(a, VIPS[0], 80, 0.3))
s.patch(SERVICES, "web", spec={"loadBalancerSourceRanges": None})
s.pools(default="addresses: [nonsense]")
s.wait("a wrong pool is told", lambda: s.told("skerry-address-pools", "PoolNotValid"))
check(s.addresses("web") == VIPS, "and takes nothing away")
s.pools(default="addresses: [10.98.7.200-10.98.7.201, 'fd98:7::200/127']")
s.wait("without source ranges all come in", reached("a", VIPS, 80))

s.pools(default="addresses: [10.98.7.200-10.98.7.201, 'fd98:7::200/127']", slip="addresses: [10.98.7.1]")
s.balance("slip", 80, WEB, loadBalancerClass="skerry.io/slip", ipFamilyPolicy="SingleStack")
s.wait("the router's address in a pool is named", lambda: "10.98.7.1 belongs to a router" in s.tail(20000))
check(not holds(s.net.name, "10.98.7.1"), "and not taken")
s.delete(SERVICES, "slip")

print("damage")
sh("nft", "flush", "ruleset")
s.wait("flushed rules come back", reached("a", VIPS, 80))
sh("ip", "addr", "del", VIPS[0] + "/32", "dev", "eth0")
s.wait("so does a deleted address", lambda: holds(s.net.name, VIPS[0]))
if runs_ebpf_services():
    pins = require("Services use eBPF", lambda: glob.glob(s.dir + "/run/**/link_connect4", recursive=True))
    sh("bpftool", "link", "detach", "pinned", pins[0])
    sh("rm", "-f", *glob.glob(os.path.dirname(pins[0]) + "/link_*"))  # Skerry may be replacing the detached link's pin.
    s.wait("and eBPF's programs with their pins", lambda: os.path.exists(pins[0]) and who(a, web["clusterIP"], 80, 0.3) == "a")
else:
    skip_check("the repair of eBPF programs needs a kernel that runs Services with eBPF")
s.stop()
sh("ip", "-n", s.client_name, "neigh", "flush", "all")
require("while skerry is stopped the addresses are answered", reached("a", VIPS, 80))
s.start()
check(s.addresses("web") == VIPS, "and are the same after its start")

print("two nodes")
agent = s.second_node("--service-proxy=nftables")
b = s.pod("b", "node-2", app="web")
local = s.balance("local", 80, {"pod": "b"}, externalTrafficPolicy="Local")
NEAR = s.wait("a Service with the policy Local gets addresses", lambda: s.addresses("local"))
s.wait("its pod sees the client's address", lambda: [ask(s.client, address, 80) for address in NEAR] == [("b", CLIENT), ("b", CLIENT6)])
check(not any(holds(s.net.name, address) for address in NEAR), "the node without a pod does not answer for it")
s.wait("but its pods reach it", reached("b", NEAR, 80, a))
s.wait("nftables leads cluster addresses of both families", reached("b", local["clusterIPs"], 80, b))


def health(address):
    try:
        h = http.client.HTTPConnection(address, local["healthCheckNodePort"], timeout=10)
        h.request("GET", "/healthz")
        r = h.getresponse()
        return r.status, json.load(r)["localEndpoints"]
    except OSError:
        return None


s.wait("health checks tell which node has a pod", lambda: (health(IP6), health("10.98.7.12")) == ((503, 0), (200, 1)))
s.patch(SERVICES, "local", metadata={"annotations": {"skerry.io/hold-connections": "60s"}})
s.wait("the Service holds connections", lambda: (ask(s.client, NEAR[0], 80) or ("b", CLIENT))[1] != CLIENT)
s.wait("and pods of the other node still reach it", lambda: who(a, NEAR[0], 80) == "b" and "default/local" in str(
    s.must("GET", "/api/v1/nodes/node-1/proxy/stats/connections")))
s.patch(SERVICES, "local", metadata={"annotations": None})


def hears(name):
    try:
        flow.sendto(b"?", (VIPS[0], 80))
        return flow.recv(100).decode() == name
    except OSError:
        return False


flow = socket_in(s.client, socket.AF_INET, socket.SOCK_DGRAM)
flow.settimeout(0.3)
for name in "ab":
    s.patch(SERVICES, "web", spec={"selector": {"pod": name}})
    s.wait("a flow of UDP follows the Service to pod " + name, lambda: hears(name))
s.patch(SERVICES, "web", spec={"selector": {"pod": None}, "trafficDistribution": "PreferSameNode"})
s.wait("PreferSameNode: each pod is answered on its own node",
       lambda: all(who(a, web["clusterIP"], 80) == "a" and who(b, web["clusterIP"], 80) == "b" for _ in range(20)))
s.patch(SERVICES, "web", spec={"trafficDistribution": None})
s.wait("without it by both", lambda: who(b, web["clusterIP"], 80) == "a")

s.cut("gate")
s.wait("the server's node is lost: the other answers, with its own pod only", lambda: all(reached("b", VIPS, 80)() for _ in range(10)))
agent.stop()
sh("ip", "netns", "exec", agent.net_name, "nft", "flush", "ruleset")
agent.start(wait=False)
s.wait("also after a start at which it has never heard the lost one", lambda: all(reached("b", VIPS, 80)() for _ in range(10)))
s.switch.plug("gate")
s.wait("when it is back, one of them gives way", lambda: all(holds(s.net.name, address) != holds(agent.net_name, address) for address in VIPS))
s.wait("and both pods answer", reached("a", VIPS, 80))
s.patch(SERVICES, "web", spec={"type": "ClusterIP"})
s.wait("a Service of another type gives its addresses back", lambda: s.get(SERVICES, "web", "status") == {"loadBalancer": {}} and not any(
    holds(net, address) for net in (s.net.name, agent.net_name) for address in VIPS))
s.stop()
s.argv.append("--disable=servicelb")
s.start()
s.wait("--disable servicelb takes back what was given", lambda: not s.addresses("local") and not any(holds(agent.net_name, address) for address in NEAR))
done()
