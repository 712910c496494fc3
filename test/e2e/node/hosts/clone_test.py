#!/usr/bin/env python3
"""An agent's disk is cloned into a second machine."""
import re
import shlex
import subprocess

from e2e.node.hosts.workloads import PODS, run, start
from lib import SKERRY, Lan, check, done, sh

lan = Lan()
server = lan.machine().run("server")
first = lan.agent(server, name="till")
start(server, "ledger", "touch /started; exec sleep 3600")


def node():
    return server.must("GET", "/api/v1/nodes/till")


def holder():
    return node()["metadata"]["annotations"].get("skerry.io/machine")


def has_pods(machine):
    return "ledger" in sh(*machine.inside, SKERRY, "ps", *machine.own, check=False).stdout


def serves(machine):
    status = server.must("GET", PODS + "ledger")["status"]
    return (server.is_ready(machine) and node()["status"]["addresses"][0]["address"] == status["hostIP"] == machine.host
            and status["containerStatuses"][0]["ready"] and run(server, "ledger", "echo here") == "here")


original = lan.until("the first machine holds the node", holder)
first.stop()
first.lose_power()
second = lan.machine("till")
sh("cp", "-a", first.data + "/.", second.data)
first.start()
lan.until("it runs the pod again", lambda: has_pods(first) and serves(first))
run(server, "ledger", "touch /untouched")

watches = [subprocess.Popen(server.command("get", kind, "--watch", "-o", "jsonpath={.status}{'\\n'}"), stdout=subprocess.PIPE, text=True) for kind in ("nodes", "pods")]
check(all(first.host in watch.stdout.readline() for watch in watches), "the statuses have its address")
second.run("agent", "--server", server.url)
lan.until("the clone exits", lambda: not second.alive())
check(not has_pods(second), "it runs no pods")
lan.until("an event names it", lambda: f"A second machine, at {second.host}" in server.kubectl("get", "events", "-A"))
lan.until("the API shows the first machine again", lambda: serves(first))
check(run(server, "ledger", "ls /untouched") == "/untouched", "whose container was not disturbed")
for watch in watches:
    watch.kill()
    check(second.host not in watch.stdout.read(), "the clone has written no status")


def report():
    return " ".join(sh(*server.inside, SKERRY, "status", *server.own, check=False).stdout.split())


confirmation = lan.until("skerry status reports the clone", lambda: re.search(r"`kubectl (annotate node [^`]*)`", report()))
server.kubectl(*shlex.split(confirmation[1]))
check("second machine" not in report(), "the printed command clears that")

first.lose_power()
second.start()
check(second.process.wait(60) != 0 and not has_pods(second), "the clone does not take over by booting first")
sh(*shlex.split(re.findall(r"`(rm [^`]*)`", second.tail(4000))[-1]))
second.start()
lan.until("after the printed command, it runs the pod", lambda: serves(second))
lan.until("and holds the node", lambda: holder() != original)
first.start()
lan.until("now the first machine is refused", lambda: not first.alive() and not has_pods(first) and serves(second))
done()
