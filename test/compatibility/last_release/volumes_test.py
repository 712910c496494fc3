#!/usr/bin/env python3
"""The copies of a synchronous volume replicate between the last release ($LAST) and this version, in both directions."""
import os

from compatibility.machines import CURRENT, use
from compatibility.volumes import create_claim, run_with_claim, take_snapshot
from lib import Lan, check, done, own_mounts, synchronous

LAST = os.environ["LAST"]

synchronous.require_kernel()
own_mounts()
lan, written = Lan(), []
server = lan.machine("server").run("server", node=True, executable=LAST)
agent = lan.agent(server, name="agent", executable=LAST)


def append_on(node, line):
    written.append(line)
    check(run_with_claim(server, "data", f"echo {line} >>log; sync; cat log", node.name).splitlines() == written, f"{line}: the volume has all writes")
    lan.until("both copies are in sync", lambda: len(synchronous.in_sync(server, "data")) == 2)


def reboot(node, executable):
    """A restart would leave the process of its copy running, with the other version."""
    node.lose_power()
    use(node, executable)
    node.start()


lan.until("both nodes are ready", lambda: server.is_ready(server) and server.is_ready(agent))
create_claim(server, "data", "synchronous")
append_on(server, "the last release")
reboot(server, CURRENT)
append_on(server, "a new primary with an old secondary")
take_snapshot(server, "data")
in_snapshot = list(written)
append_on(agent, "an old primary with a new secondary")
reboot(server, LAST)
append_on(server, "after a rollback")
create_claim(server, "restored", "local-path", snapshot="data")
check(run_with_claim(server, "restored", "cat log").splitlines() == in_snapshot, "the last release restores a snapshot of this version")
done()
