#!/usr/bin/env python3
"""The ingress's floating address avoids a machine on which another program has an ingress port."""
import socket

from lib import Lan, done, inside
from lib.failover import holder

ADDRESS = "10.98.7.200"
INGRESSES = "/apis/networking.k8s.io/v1/namespaces/default/ingresses"
INGRESS = {"metadata": {"name": "web"}, "spec": {"defaultBackend": {"service": {"name": "web", "port": {"number": 80}}}}}


def take_port(machine, port):
    with inside("/run/netns/" + machine.net_name):
        return socket.create_server(("", port))


def moves_to_healthy_machine(*flags):
    first, second = machines = [lan.machine(), lan.machine()]
    with take_port(first, 80):
        first.run("server", "--cluster-init", *flags, node=True)
        first.must("POST", INGRESSES, INGRESS)
        lan.until("a machine with one port holds the address while it is alone", lambda: holder(ADDRESS, machines) is first)
        with take_port(second, 80), take_port(second, 443):
            second.run("server", *first.joining(), *flags, node=True)
            lan.until("another one has neither port", lambda: f"node {second.name} cannot open" in first.kubectl("get", "events"))
        lan.until("it takes the address once its ports are free", lambda: holder(ADDRESS, machines) is second)
    for machine in machines:
        machine.lose_power()


lan = Lan()
moves_to_healthy_machine("--ingress-address", ADDRESS)
moves_to_healthy_machine("--ingress-address", ADDRESS, "--api-address", ADDRESS)
done()
