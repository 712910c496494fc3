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
    return s.tail(1 << 20).count("agent: cannot create the pod network 10.42.0.0/24: ")


def status():
    """The node's status without its heartbeat times, and the time of the last write."""
    content = s.must("GET", "/api/v1/nodes/" + s.name)["status"]
    return content, max([c.pop("lastHeartbeatTime") for c in content["conditions"]])


def writes_without_news():
    """Returns "yes" or "no" for a period of two attempts. None if the status changed in it, for example by the host checks."""
    (before, written_before), made = status(), attempts()
    if not poll(lambda: attempts() >= made + 2):
        raise RuntimeError("the node makes no more attempts")
    after, written_after = status()
    return None if after != before else "no" if written_after == written_before else "yes"


s.until("the node is not Ready, with the cause", lambda: ready()["status"] == "False" and bridge in ready()["message"])
check(poll(writes_without_news, 300) == "no", "an attempt that fails in the same way does not write the status again")
sh("ip", "link", "del", bridge)
s.until("it is Ready once the name is free", lambda: ready()["status"] == "True")
done()
