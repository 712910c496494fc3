#!/usr/bin/env python3
"""A pod that outlasts its deletion, as on a lost node, releases its quota without a further write."""
from lib import Server, check, done, poll

CORE = "/api/v1/namespaces/default/"
server = Server()


def used():
    return server.must("GET", CORE + "resourcequotas/q")["status"].get("used", {}).get("pods")


def leave_terminating(name):
    spec = {"nodeName": "lost", "terminationGracePeriodSeconds": 1, "containers": [{"name": "c", "image": "skerry.local/busybox:1"}]}
    server.must("POST", CORE + "pods", {"metadata": {"name": name}, "spec": spec})
    server.must("DELETE", CORE + "pods/" + name)


server.must("POST", "/api/v1/nodes", {"metadata": {"name": "lost"}})
server.kubectl("create", "quota", "q", "--hard=pods=2")
server.until("the quota is counted", lambda: used() == "0")
leave_terminating("first")
check(poll(lambda: used() == "0"), "the quota is released")

server.stop()
server.argv.append("--disable-controller-manager")
server.start()
leave_terminating("second")
server.stop()
server.argv.pop()
server.start()
check(poll(lambda: used() == "0"), "also if the pod was deleted before a restart")
done()
