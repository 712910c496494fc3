#!/usr/bin/env python3
"""Idle nodes with 10 pods each: bytes on the wire and at the disk. Prints "name value unit".

All at once, after some seven minutes of coming to rest, for IDLE_MINUTES (5): an agent of three servers, an agent of one server with a node, that server, and an agent that is
cut off. The server's daily snapshot is taken by hand and added. What happens once an hour needs 61 minutes or more; `build/release/sim 86400` has a whole day.
"""
import os, sys
sys.path.insert(1, os.path.dirname(os.path.abspath(__file__)) + "/../edge")
from idle_costs import *

lan, disks = Lan(), {}


def on_disk(name, kind, *flags):
    machine = lan.machine(name)
    disks[name] = Disk(machine)
    return machine.run(kind, *flags, node=True)


server = on_disk("server", "server", "--snapshot-retention=0")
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
# Clearing away the events and the history of all this is no cost of being idle. Both go after an hour; a long history after five minutes.
for namespace in server.must("GET", "/api/v1/namespaces")["items"]:
    server.must("DELETE", "/api/v1/namespaces/%s/events" % namespace["metadata"]["name"])
server.write("long")
for change in range(1000):
    revision = server.must("PATCH", MAPS + "/long", {"data": {"n": str(change)}}, headers=MERGE)["metadata"]["resourceVersion"]
while server.ask("GET", MAPS + "?resourceVersionMatch=Exact&resourceVersion=%d" % (int(revision) - 1))[0] != 410:
    time.sleep(10)
time.sleep(45)  # what was put off is written
cables = {"agent": Cable(agent, [server, offline]), "agent_of_three": Cable(of_three, three), "offline": Cable(offline, [server, agent])}


def reading():
    for disk in disks.values():
        disk.settle()
    return {**{"wire_" + n: c.bytes() for n, c in cables.items()}, **{"disk_" + n: d.bytes() for n, d in disks.items()}}


first, begin, minutes = reading(), time.monotonic(), float(os.environ.get("IDLE_MINUTES", 5))
while (left := begin + minutes * 60 - time.monotonic()) > 0:
    time.sleep(min(left, 60))
    print("# %4.0f s:" % (time.monotonic() - begin), *("%s %d" % (n, c.bytes() - first["wire_" + n]) for n, c in cables.items()), "| disks:",
          *("%s %d" % (n, d.bytes() - first["disk_" + n]) for n, d in disks.items()), flush=True)
last, hours = reading(), (time.monotonic() - begin) / 3600
assert server.is_ready(agent) and three[0].is_ready(of_three) and offline.alive(), lan.explain()
server.skerry("snapshot", "save", "of-the-day").check_returncode()
daily = {"disk_server": reading()["disk_server"] - last["disk_server"]}
print("quiet_snapshot %.2f MB" % (daily["disk_server"] / 1e6))
print("quiet_minutes %.0f min" % minutes)
for name in first:
    used = (last[name] - first[name]) / hours
    print("quiet_%s %.1f kB/h" % (name, used / 1e3) if name.startswith("wire") else "quiet_%s %.2f MB/day" % (name, (used * 24 + daily.get(name, 0)) / 1e6))
