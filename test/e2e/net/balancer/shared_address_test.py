#!/usr/bin/env python3
"""The ingress and the API share one floating address on two servers. Then the settings change."""
import time

from lib import Lan, check, done, failures
from lib.failover import fetch, holder, holders_during, power_off, unplug

ADDRESS = "10.98.7.200"
FLAGS = ["--ingress-address", ADDRESS, "--api-address", ADDRESS]
CORE, INGRESSES = "/api/v1/namespaces/default", "/apis/networking.k8s.io/v1/namespaces/default/ingresses"

lan = Lan()
servers = a, b = lan.servers(2, *FLAGS, node=True)
web = {"terminationGracePeriodSeconds": 0, "containers": [{"name": "web", "image": "skerry.local/demo:1"}]}
a.must("POST", "/apis/apps/v1/namespaces/default/daemonsets", {"metadata": {"name": "web"}, "spec": {
    "selector": {"matchLabels": {"app": "web"}}, "template": {"metadata": {"labels": {"app": "web"}}, "spec": web}}})
a.must("POST", CORE + "/services", {"metadata": {"name": "web"}, "spec": {"selector": {"app": "web"}, "ports": [{"port": 80, "targetPort": 8080}]}})
a.must("POST", INGRESSES, {"metadata": {"name": "web"}, "spec": {"defaultBackend": {"service": {"name": "web", "port": {"number": 80}}}}})
answers = set()
lan.until("both pods answer at the address", lambda: answers.add(fetch(ADDRESS, "/")) or len(answers - {None}) == 2)
check(a.ask("GET", "/version", host=ADDRESS)[0] == 200, "and so does the API")

first = lan.until("one server holds it", lambda: holder(ADDRESS, servers))
first.stop()
holders = holders_during(2, ADDRESS, servers)
first.start()
holders |= holders_during(3, ADDRESS, servers)
check(holders == {first}, f"it stays there while that server restarts: {holders}")

# A server knows only its own addresses when it starts, so it accepts the agent's.
agent = lan.agent(a)
lan.until("an agent joins", lambda: a.is_ready(agent))
for server in servers:
    server.stop()
for server in servers:
    server.run("server", "--ingress-address", agent.host, node=True, wait=False)
lan.until("an ingress-address that belongs to a node is reported",
          lambda: (got := a.ask("GET", CORE + "/events?fieldSelector=reason=AddressInUse"))[0] == 200 and got[1]["items"])
check(holders_during(2, agent.host, [*servers, agent]) == {agent}, "and is not announced")
check(not any(holder(ADDRESS, [server]) for server in servers), "the address that is no longer set is gone")
agent.lose_power()

for server in servers:
    server.stop()
for server in servers:
    server.run("server", *FLAGS, node=True, wait=False)
answers.clear()
lan.until("it is back with the settings", lambda: answers.add(fetch(ADDRESS, "/")) or len(answers - {None}) >= 2)
dead = lan.until("one server holds it", lambda: holder(ADDRESS, servers))
unplug(dead)
began = time.monotonic()
lan.until("it moves when that machine dies, although there is no quorum", lambda: fetch(ADDRESS, "/", timeout=0.2))
print(f"          after {time.monotonic() - began:.2f} s")
power_off(dead)
if failures:
    print(lan.explain())
done()
