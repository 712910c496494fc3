#!/usr/bin/env python3
"""A server and a node go from the last version ($LAST) to this one and back, in either order, with their pods and data."""
import os, sys
sys.path.insert(1, os.path.dirname(os.path.abspath(__file__)) + "/../servers")
from servers import *

LAST = os.environ["LAST"]
lan = Lan()
server = lan.machine("server").run("server", node=True, executable=LAST)
node = lan.agent(server, name="till", executable=LAST)
lan.until("the default account is there", lambda: server.ask("GET", "/api/v1/namespaces/default/serviceaccounts/default")[0] == 200)
names = []


def work(step):
    """Each node begins a pod with a ConfigMap of its own, and all that ran before still run."""
    for machine in (server, node):
        name = "%s-%d" % (machine.name, len(names))
        names.append(name)
        server.write(name, says=name)
        server.must("POST", PODS, {"metadata": {"name": name}, "spec": {
            "nodeName": machine.name, "terminationGracePeriodSeconds": 0, "volumes": [{"name": "v", "configMap": {"name": name}}],
            "containers": [{"name": "c", "image": "skerry.local/busybox:1", "command": ["sh", "-c", "cat /v/says; echo; exec sleep 9999"],
                            "volumeMounts": [{"name": "v", "mountPath": "/v"}]}]}})
    lan.until(step + ": pods start, and their logs are read", lambda: all(name in sh(*server.command("logs", name), check=False).stdout for name in names))
    pods = server.must("GET", PODS)["items"]
    check(len(pods) == len(names) and not any(s["restartCount"] for p in pods for s in p["status"].get("containerStatuses", [])), step + ": none was restarted")


def become(machine, executable):
    machine.stop()
    machine.argv[len(machine.inside)] = executable
    machine.start()


work("both of the last version")
for step, machine, executable in [("a new server", server, SKERRY), ("both new", node, SKERRY), ("the server goes back", server, LAST), ("both back", node, LAST),
                                  ("a new node", node, SKERRY), ("both new again", server, SKERRY)]:
    become(machine, executable)
    work(step)
for executable in (LAST, SKERRY):
    lan.cut(node)
    node.lose_power()
    node.argv[len(node.inside)] = executable
    node.start()
    lan.until("a boot without the server, from the other version's mirror and images",
              lambda: sh(*node.inside, executable, "ps", *node.own, "--config", "/dev/null", check=False).stdout.count("Running") == len(names) / 2)
    lan.heal()
done()
