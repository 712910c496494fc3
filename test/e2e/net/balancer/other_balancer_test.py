#!/usr/bin/env python3
"""Another controller removes the addresses of a Service, as MetalLB does while it has no pool."""
import re

from lib import Server, check, done

SERVICE = "/api/v1/namespaces/default/services/shop"
server = Server(node=True)
server.kubectl("create", "service", "loadbalancer", "shop", "--tcp=8081")
removals = []


def remove_addresses():
    if server.must("GET", SERVICE)["status"]["loadBalancer"]:
        removals.append(server.patch(SERVICE + "/status", {"status": {"loadBalancer": {"ingress": None}}}))
    return re.search(r"LoadBalancerConflict.* (--disable \w+)", server.kubectl("get", "events"))


remedy = server.until("an event names the conflict", remove_addresses)
check(len(removals) < 10, "until then, the status was written only a few times")
server.until("the addresses return once the other controller stops", lambda: server.must("GET", SERVICE)["status"]["loadBalancer"])
server.stop()
server.argv += remedy[1].split()
server.start()
server.until("with the printed flag, Skerry leaves the status alone", lambda: not any(server.must("GET", SERVICE)["status"].values()))
done()
