#!/usr/bin/env python3
"""The disk of one of three servers is cloned into a fourth machine."""
import shutil

from e2e.node.hosts.workloads import run, start
from lib import SKERRY, Lan, check, done, sh

lan = Lan()
first, second, original = lan.servers(3, node=True)
start(first, "ledger", nodeName=original.name)
lan.until("the server holds its node", lambda: "skerry.io/machine:" in first.kubectl("get", "node", original.name, "-o", "yaml"))
original.stop()
original.lose_power()
clone = lan.machine(original.name)
sh("cp", "-a", original.data + "/.", clone.data)
original.start()
lan.until("the original runs its pod again", lambda: run(first, "ledger", "touch /untouched") == "")
check(original.write("after-the-copy"), "it accepts a write")

clone.run("server", *first.joining(), node=True, wait=False)
lan.until("the clone exits", lambda: not clone.alive())
check("another machine is running as node" in clone.tail(4000), "it names the cause")
lan.until("the original's container was not disturbed", lambda: run(first, "ledger", "ls /untouched") == "/untouched")
lan.until("the member has the original's address", lambda: any(original.name in row and original.host in str(row) for row in first.members()))
lan.until("skerry status reports it", lambda: "DuplicateMachine" in first.skerry("status", "-o", "json").stdout)
uninstalled = sh(*clone.inside, shutil.copy(SKERRY, clone.dir), "uninstall", "--config", "/dev/null", "--log-dir", clone.dir + "/log", *clone.own).stdout
check("member remove" not in uninstalled, "uninstalling the clone does not suggest removing the original")
second.kill()
check(original.write("with-its-vote"), "the original still votes")
lan.until("the earlier write is there", lambda: first.kubectl("get", "configmap", "after-the-copy"))
done()
