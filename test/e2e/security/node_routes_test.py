#!/usr/bin/env python3
"""Who joins as a node gets the packets of its own pods, never those of a range or of an address that it claims."""
from lib import *

s = Server(node=True)
s.wait_node()
routes = lambda: sh("ip", "route").stdout
n2 = s.join("n2", ["10.98.7.9"])[2]


def claims(name, spec, address, admin=False):
    node = {"metadata": {"name": name}, "spec": spec, "status": {"addresses": [{"type": "InternalIP", "address": address}]}}
    if admin:
        return s.admin("POST", "/api/v1/nodes", node)[0]
    return s.call("POST", "/api/v1/nodes", node, cert=n2)[0]


check(claims("n2", {"podCIDR": "128.0.0.0/1", "podCIDRs": ["128.0.0.0/1"]}, "10.98.7.9") == 403, "a node cannot be made with a pod range of its own choice")
check(claims("n2", {}, IP) == 403, "nor with the server's address")
check(claims("n2", {}, "127.0.0.1") == 403, "nor with the loopback address")
check(claims("n2", {}, "10.98.7.9") == 201, "without such claims it is taken")
# Whoever wrote it: a range that the cluster cannot have given leads nowhere.
check(claims("n3", {"podCIDR": "203.0.113.0/24"}, "10.98.7.8", admin=True) == 201, "an administrator may set any range")
for _ in range(300):
    given = s.must("GET", "/api/v1/nodes/n2").get("spec", {}).get("podCIDR", "")
    if given and given in routes():
        break
    time.sleep(0.1)
check(given.startswith("10.42.") and given in routes(), "the range that the cluster gave it leads to it: " + given)
check("203.0.113.0" not in routes(), "the other does not")
done()
