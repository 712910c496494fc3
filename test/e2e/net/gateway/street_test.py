#!/usr/bin/env python3
"""Who gets the node's own address: the oldest Gateway, beside Ingresses, never a port of the machine; also without the server."""
from gates import *

s = Gates(node=False)
own = ["--data-dir", s.dir + "/agent", "--run-dir", s.dir + "/agent-run", "--instance", free_instance()]
start_agent = lambda: s.start_agent(*own, "--log-dir", s.dir + "/log")
agent = start_agent()
@atexit.register
def end_agent():
    agent.terminate()
    agent.wait()
    sh(SKERRY, "killall", *own, check=False)

s.wait_node()
s.namespace("tenant")
s.certificate("shop")
for name in ("gate", "old"):
    s.pod(name)
s.pod("rival", ns="tenant")
s.gateway("first", listener("http"), listener("https", "HTTPS", 443, "shop"))
s.route("shop", "first", at("/", "gate"), hostnames=["shop.example"])
s.until("the first Gateway gets the node's address", lambda: s.address("first") == IP)
sh("ip", "addr", "add", "10.98.7.9/32", "dev", "lo")
said = s.answers(IP, "shop.example", "/", "gate", source="10.98.7.9").said
check((said["headers"]["x-forwarded-for"], said["headers"]["x-forwarded-port"]) == ("10.98.7.9", "80"), "pods learn who has come, and where")

s.gateway("greedy", listener("api", "TCP", 6443), ns="tenant")
s.until("a Gateway is refused the port of the API", lambda: "PortReserved" in json.dumps(s.admin("GET", "/api/v1/namespaces/tenant/services/gateway-greedy")[1]))
check(s.address("greedy", "tenant") != IP, "and has an address in the cluster instead")

print("beside Ingresses")
s.ingress("old", "old", host="old.example")
s.ingress("rival", "rival", host="shop.example", ns="tenant")
s.answers(IP, "old.example", "/", "old")
s.until("another namespace is refused the Gateway's host", lambda: "HostRefused" in s.kubectl("get", "events", "-n", "tenant"))
s.answers(IP, "shop.example", "/", "gate")
s.answers(IP, "shop.example", "/", "gate", tls=s.context())
s.until("the Gateway still has the node's address", lambda: s.address("first") == IP)
s.route("grab", "first", at("/", "gate"), hostnames=["old.example", "new.example"])
s.answers(IP, "new.example", "/", "gate")
s.answers(IP, "old.example", "/", "old")

print("an address of a pool")
s.must("POST", "/api/v1/namespaces/kube-system/configmaps", {"metadata": {"name": "skerry-address-pools"}, "data": {"street": "addresses: [10.98.7.200]"}})
s.gateway("fixed", addresses=[{"value": "10.98.7.201"}])
s.route("fixed", "fixed", at("/", "old"))
s.has("Gateway", "fixed", Accepted="Accepted", Programmed="!AddressNotUsable")
s.patch(path_of("Gateway", "fixed"), {"spec": {"addresses": [{"value": "10.98.7.200"}]}})
check(s.address("fixed") == "10.98.7.200", "a Gateway gets the one that it asks for")
s.answers("10.98.7.200", "shop.example", "/", "old")

print("without the server")
s.stop()
agent.terminate()
agent.wait()
s.answers(IP, "shop.example", "/", "gate", tls=s.context())
s.end_agents_proxy()
s.answers(IP, "shop.example", "/", 0)
agent = start_agent()
s.answers(IP, "shop.example", "/", "gate", tls=s.context())
done()
