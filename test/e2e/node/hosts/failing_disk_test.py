#!/usr/bin/env python3
"""The file system of an agent stops accepting writes after an error."""
from e2e.node.hosts.workloads import PODS, create, state
from lib import SKERRY, Lan, check, done, sh, temp_dir

lan = Lan()
server = lan.machine().run("server")
agent, card = lan.machine("till"), temp_dir() + "/card"
sh("mkfs.ext4", "-q", card, "1G")
sh("mount", "-o", "loop,errors=remount-ro", card, agent.data)
agent.run("agent", "--server", server.url, "--token", server.join_token())
lan.until("the node is ready", lambda: server.is_ready(agent))


def taints():
    return [taint["key"] for taint in server.must("GET", "/api/v1/nodes/till")["spec"].get("taints", [])]


lan.until("it has no taint", lambda: not taints())
sh("sync", "-f", agent.data)
sh("mount", "-o", "remount,abort", agent.data)
lan.until("a failed disk is a taint", lambda: taints() == ["skerry.io/disk-failure"])
check("failing or read-only disk" in sh(*server.inside, SKERRY, "status", *server.own, check=False).stdout, "skerry status reports it")
create(server, "new")
lan.until("the node gets no new pod", lambda: "Unschedulable" in str(server.must("GET", PODS + "new")["status"]))

agent.lose_power()
sh("umount", agent.data)
sh("mount", "-o", "loop", card, agent.data)
agent.start()
lan.until("after a reboot with a working disk, it does", lambda: not taints() and "running" in state(server, "new")["state"])
agent.lose_power()
sh("umount", agent.data)
done()
