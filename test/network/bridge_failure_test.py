#!/usr/bin/env python3
"""A node that cannot create its bridge is not Ready, reports the cause once, and recovers by itself."""
from lib import Server, check, done, poll, sh

s = Server(node=True)
s.wait_node(120)
s.stop()
bridge = f"sk{s.instance}br"
sh("ip", "link", "del", bridge)
sh("ip", "link", "add", bridge, "type", "veth", "peer", "name", "other-end")
s.start()


def ready():
    conditions = s.must("GET", "/api/v1/nodes/" + s.name)["status"]["conditions"]
    return next(c for c in conditions if c["type"] == "Ready")


def attempts():
    return s.tail(1 << 20).count("agent: pod network 10.42.0.0/24: ")


def is_quiet():
    """Whether two more attempts pass without an update of the node's status."""
    before, made = ready()["lastHeartbeatTime"], attempts()
    return poll(lambda: attempts() >= made + 2) and ready()["lastHeartbeatTime"] == before


s.until("the node is not Ready, with the cause", lambda: ready()["status"] == "False" and bridge in ready()["message"])
# Other news, such as the findings of the host checks, may fall into one of these periods.
check(any(is_quiet() for _ in range(4)), "an attempt that fails in the same way does not write the status again")
sh("ip", "link", "del", bridge)
s.until("it is Ready once the name is free", lambda: ready()["status"] == "True")
done()
