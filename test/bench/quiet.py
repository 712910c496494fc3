#!/usr/bin/env python3
"""Idle nodes with 10 pods each: bytes on the wire and at the disk. Prints "name value unit".

Measured at the same time: a server with a node, its agent, an agent that is cut off, and an agent of three servers. All are newly
started with default settings. Counting begins when the pods are ready and lasts IDLE_MINUTES (70). Nothing is done to the clusters in
that time, so it includes compactions as they come and, after an hour, the expiry of the events of the start.
Writes come in rare bursts, so they are reported as the total of that time and not extrapolated. Traffic is the mean of that time.
"""
import os, sys
sys.path.insert(1, os.path.dirname(os.path.abspath(__file__)) + "/../e2e/edge")
from idle_costs import *

lan, disks = Lan(), {}


def on_disk(name, kind, *flags):
    machine = lan.machine(name)
    disks[name] = Disk(machine)
    return machine.run(kind, *flags, node=True)


server = on_disk("server", "server")
agent, offline = [on_disk(name, "agent", "--server", server.url, "--token", server.join_token()) for name in ("agent", "offline")]
three = lan.servers(3, node=True)
of_three = lan.agent(three[0], name="of-three")
for asked, node in ((server, server), (server, agent), (server, offline), (three[0], of_three)):
    lan.until(node.name + " is ready", lambda: asked.is_ready(node))
    ordinary_pods(asked, node, 10)
# Its pods are to stay, and the server is to be at rest.
server.must("PATCH", NODES + "/offline", {"metadata": {"annotations": {"skerry.io/autonomy": "keep"}}}, headers=MERGE)
lan.cut(offline, [server, agent])
lan.until("the server misses the one that is cut off", lambda: not server.is_ready(offline))
cables = {"agent": Cable(agent, [server, offline]), "agent_of_three": Cable(of_three, three), "offline": Cable(offline, [server, agent])}


def reading():
    for disk in disks.values():
        disk.settle()
    return {**{"wire_" + n: c.bytes() for n, c in cables.items()}, **{"disk_" + n: d.bytes() for n, d in disks.items()}}


first, begin, minutes = reading(), time.monotonic(), float(os.environ.get("IDLE_MINUTES", 70))
while (left := begin + minutes * 60 - time.monotonic()) > 0:
    time.sleep(min(left, 60))
    print("# %4.0f s:" % (time.monotonic() - begin), *("%s %d" % (n, c.bytes() - first["wire_" + n]) for n, c in cables.items()), "| disks:",
          *("%s %d" % (n, d.bytes() - first["disk_" + n]) for n, d in disks.items()), flush=True)
last, hours = reading(), (time.monotonic() - begin) / 3600
assert server.is_ready(agent) and three[0].is_ready(of_three) and offline.alive(), lan.explain()
server.skerry("snapshot", "save", "of-the-day").check_returncode()
print("quiet_snapshot %.2f MB" % ((reading()["disk_server"] - last["disk_server"]) / 1e6))
print("quiet_minutes %.0f min" % minutes)
for name in first:
    used = (last[name] - first[name]) / 1e3
    print("quiet_%s %.1f kB/h" % (name, used / hours) if name.startswith("wire") else "quiet_%s %.0f kB" % (name.replace("disk", "written"), used))
