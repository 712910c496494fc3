#!/usr/bin/env python3
"""A server and an agent go from the last release ($LAST) to this version and back, in either order, with their pods and data."""
import json
import os

from compatibility import sample
from compatibility.machines import CURRENT, local_kubectl, restart, skerry, use
from compatibility.objects import check_whole, differences, read_settled
from compatibility.workload import PODS, Workload
from lib import Lan, check, done

LAST = os.environ["LAST"]

lan, workload = Lan(), Workload()
server = lan.machine("server").run("server", node=True, executable=LAST)
agent = lan.agent(server, name="agent", executable=LAST)
sample.fill(server)
workload.add(server, server)
agent_pods = [workload.add(server, agent)]
workload.check_undisturbed("the last release", server)

for step, machine, executable in [("new server, old agent", server, CURRENT), ("both new", agent, CURRENT),
                                  ("the server is rolled back", server, LAST), ("both are rolled back", agent, LAST),
                                  ("old server, new agent", agent, CURRENT), ("both new again", server, CURRENT)]:
    before = read_settled(server)
    restart(machine, executable)
    # A pod that starts on each node shows that both are at work again, and have seen the pods that they adopted.
    workload.add(server, server)
    agent_pods.append(workload.add(server, agent))
    workload.check_undisturbed(step, server)
    check_whole(step, before, server, rolled_back=executable == LAST)

newcomer = lan.agent(server, name="newcomer", executable=LAST)
workload.add(server, newcomer)
workload.check_undisturbed("an agent of the last release joins the new server", server)
newcomer.lose_power()


# ---- The agent's own state, without its server

def mirror():
    """The objects that the agent keeps and does not change by itself; None until it answers."""
    listed = local_kubectl(agent, "get", "configmaps,services,deployments", "--all-namespaces", "--output", "json")
    if listed.returncode == 0:
        return {"{kind}/{metadata[namespace]}/{metadata[name]}".format(**item): item for item in json.loads(listed.stdout)["items"]}


def starts():
    """How often each pod has started, according to its volume."""
    return [local_kubectl(agent, "exec", name, "--", "cat", "/data/starts").stdout.count("started") for name in agent_pods]


# Without the archives, pods can only start from the images that the other version has unpacked.
agent.argv[agent.argv.index("--images-dir") + 1] = agent.dir + "/no-images"
restart(agent, LAST)
kept, images = lan.until("the agent answers locally", mirror), skerry(agent, "images", "list")
check(all(f"ConfigMap/default/{name}" in kept for name in agent_pods), "its mirror has the ConfigMaps of its pods")
lan.cut(agent)
changed = local_kubectl(agent, "patch", "configmap", agent_pods[0], "--patch", '{"data": {"changed": "on site"}}')
check(changed.returncode == 0, "the last release takes a local change while it is offline" + (changed.stderr if changed.returncode else ""))
kept = mirror()
for boots, (version, executable) in enumerate([("this version", CURRENT), ("the last release", LAST), ("this version", CURRENT)], start=2):
    agent.lose_power()
    use(agent, executable)
    agent.start()
    lan.until(f"{version} boots offline and starts every pod with its volume", lambda: starts() == [boots] * len(agent_pods))
    lost = differences(kept, mirror())
    check(not lost, f"all {len(kept)} objects of the mirror are intact" + "".join("\n        " + line for line in lost))
    listed = skerry(agent, "images", "list")
    check(listed == images, "the images are the same" + ("" if listed == images else f"\n{images}\n{listed}"))

lan.heal()
lan.until("the local change reaches the server", lambda: "on site" in skerry(server, "on-site", "list", "agent"))
running = skerry(agent, "ps", "--output", "json")
lan.until("and so does the status of the containers that were started offline", lambda: all(
    server.must("GET", f"{PODS}/{name}")["status"]["containerStatuses"][0].get("containerID", "//none").split("//")[1] in running for name in agent_pods))
done()
