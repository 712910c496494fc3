#!/usr/bin/env python3
"""api-address names a server by mistake, and a server whose API cannot start shares it with the ingress."""
import os

from lib import Lan, check, done, poll
from lib.failover import fetch, holders_during, power_off

ADDRESS = "10.98.7.200"
CORE, INGRESSES = "/api/v1/namespaces/default", "/apis/networking.k8s.io/v1/namespaces/default/ingresses"

lan = Lan()


def run_without_node_ip(machine, *flags, **options):
    machine.set_up("server", *flags, **options)
    at = machine.argv.index("--node-ip")
    del machine.argv[at:at + 2]
    machine.start(wait=False)


first = lan.machine()
run_without_node_ip(first, "--cluster-init", "--api-address", first.host)
check(poll(lambda: not first.alive()) and "is this machine's own address" in first.tail(), "a server refuses its own address")

first.run("server", "--cluster-init")
second = lan.machine().run("server", *first.joining())
lan.wait_voters(first, 2)
check(second.write("both-vote"), "two servers run without the setting")
second.stop()
second.run("server", "--api-address", first.host, wait=False)
lan.until("a server reports that the address is another server's", lambda: "belongs to the server " + first.name in second.tail())
check(holders_during(3, first.host, [first, second]) == {first}, "and does not announce it")
check(second.write("still-connected"), "so the cluster keeps its quorum")
power_off(first)
power_off(second)

server = lan.machine()
run_without_node_ip(server, "--ingress-address", ADDRESS, "--api-address", ADDRESS, node=True)
server.wait_ready()
server.must("POST", "/apis/apps/v1/namespaces/default/daemonsets", {"metadata": {"name": "web"}, "spec": {
    "selector": {"matchLabels": {"app": "web"}}, "template": {"metadata": {"labels": {"app": "web"}}, "spec": {
        "terminationGracePeriodSeconds": 0, "containers": [{"name": "web", "image": "skerry.local/demo:1"}]}}}})
server.must("POST", CORE + "/services", {"metadata": {"name": "web"}, "spec": {"selector": {"app": "web"}, "ports": [{"port": 80, "targetPort": 8080}]}})
server.must("POST", INGRESSES, {"metadata": {"name": "web"}, "spec": {"defaultBackend": {"service": {"name": "web", "port": {"number": 80}}}}})
lan.until("a single server serves an Ingress at the shared address", lambda: fetch(ADDRESS, "/"))

server.stop()  # It writes the mirror.
server.lose_power()
check(holders_during(0.1, ADDRESS, [server]) == {None}, "the machine is off")
database = server.data + "/server/state.db"
size = os.path.getsize(database)
with open(database, "wb") as file:
    file.write(b"x" * size)
server.start(wait=False)
lan.until("with a corrupt store, its node serves the Ingress at that address", lambda: fetch(ADDRESS, "/"))
check(server.ask("GET", "/version")[0] == 0, "although the API is down")
done()
