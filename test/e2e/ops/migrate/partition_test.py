#!/usr/bin/env python3
# Long: a rollback waits for leases to expire.
# Runs alone: two sets of Kubernetes components overload a small machine.
"""A volume that two nodes share never has two writers, although the agent is cut off during a rollback."""
import os

from k3s_packaged import make
from k3s_site import Site
from shop import SKERRY, busybox, has_process, migrate, phase, picky_workload, runs

from lib import check, done, poll, require, sh

SIGN = "run=$NODE-$(cat /proc/sys/kernel/random/uuid); while echo $run >>/srv/writers; do sleep 0.2; done & trap exit TERM; wait"
VOLUMES, MOUNTS = [{"name": "srv", "hostPath": {"path": "/srv"}}], [{"name": "srv", "mountPath": "/srv"}]

site = Site(servers=1, agents=1, start=False)
server, agent = site.server, site.agents[0]
server.write("/srv/writers", "")
shared = server.path("/srv/writers")
server.write("/srv/stops", "")
agent.path("/srv").mkdir(exist_ok=True)
for name in ("/srv/writers", "/srv/stops"):
    os.link(server.path(name), agent.path(name))
site.start()
site.kubectl("cordon", agent.name)
site.create(make("apps/v1", "StatefulSet", "writer", spec={"selector": {"matchLabels": {"app": "writer"}}, "template": {
    "metadata": {"labels": {"app": "writer"}}, "spec": {"volumes": VOLUMES, "containers": [
        busybox("main", SIGN, volumeMounts=MOUNTS,
                env=[{"name": "NODE", "valueFrom": {"fieldRef": {"fieldPath": "spec.nodeName"}}}])]}}}), picky_workload())
site.wait_until_ready()


def writers():
    return sh("uniq", str(shared)).stdout.split()


def connect_agent(state):
    server.run("ip", "route", "delete" if state else "add", "blackhole", agent.address)


def move_writer_to_agent():
    """k3s still has the pod on the server."""
    require("both nodes run Skerry", lambda: phase(agent) in ("Verifying", "Migrated") and site.kubectl("cordon", server.name), 300)
    site.kubectl("uncordon", agent.name)
    site.kubectl("delete", "pod", "writer-0")
    require("the pod writes on the agent", lambda: writers()[-1].startswith(agent.name), 120)


def check_one_writer(when, expected):
    check(poll(lambda: phase(agent) == "RolledBack" and runs(agent) == {"k3s"}, 180), f"{when}, the agent follows")
    check(writers() == expected and len(expected) == len(set(expected)), f"the volume has never had two writers: {writers()[:12]}")


def await_writer_on_server():
    require("k3s runs the pod on the server", lambda: runs(server) == {"k3s"} and writers()[-1].startswith(server.name), 180)
    return writers()


print("an automatic rollback")
commands = [machine.spawn(SKERRY, "migrate", "from-k3s", "--force", "--timeout", "45s") for machine in site.machines]
move_writer_to_agent()
first_run = writers()[-1]
check(has_process(agent, "srv/writers"), "the pod has a process there")
connect_agent(False)
require("the agent's lease expires", lambda: "No server answers" in migrate(agent, "status").stdout, 60)
require("it stops its pods", lambda: not has_process(agent, "srv/writers"), 60)
agent.power_cut()
agent.boot()
print(commands[0].communicate(timeout=600)[0])
check(phase(server) == "RolledBack", "the server rolls back without the agent")
seen = await_writer_on_server()
check(seen[-2] == first_run, "the agent has started no pod at its boot")
check("rollback --force" in migrate(agent, "status").stdout, "it names a remedy")
check(migrate(agent, "rollback", "--force").returncode == 0, "which works without a server")
connect_agent(True)
check_one_writer("with that remedy", seen)

print("a requested rollback")
site.kubectl("delete", "deployment", "a-picky", "--cascade=foreground")
for machine, delay in ((server, 0), (agent, 8)):
    site.create(make("v1", "Pod", machine.name, spec={"nodeName": machine.name, "volumes": VOLUMES, "containers": [busybox(
        "main", f"trap 'sleep {delay}; echo {machine.name} >>/srv/stops; exit' TERM; sleep 100000 & wait", volumeMounts=MOUNTS)]}))
    site.kubectl("wait", "--for=condition=Ready", "pod", machine.name, "--timeout=120s")
# The machines have no NFS client, so this only looks like such a volume.
agent.path(f"/var/lib/kubelet/pods/{site.get('pod', agent.name)['metadata']['uid']}/volumes/kubernetes.io~nfs").mkdir()
site.wait_until_ready()
commands = [machine.spawn(SKERRY, "migrate", "from-k3s") for machine in site.machines]
require("the agent stops its pods", lambda: phase(agent) == "Switching", 300)
agent.run("systemctl", "kill", "--signal=KILL", "skerry-migrate")
check([command.wait(timeout=300) for command in commands] == [0, 0], "the migration outlasts a kill on the agent")
check(server.path("/srv/stops").read_text().split() == [agent.name, server.name], "a pod with a network volume stops before those of other nodes")
move_writer_to_agent()
connect_agent(False)
waiting = migrate(server, "rollback", "--timeout", "10s")
check(waiting.returncode == 1 and agent.name in waiting.stderr and "rollback --force" in waiting.stderr, "it names the node: " + waiting.stderr)
check(not poll(lambda: runs(server), 20), "k3s does not start meanwhile")
agent.power_cut()
check(migrate(server, "rollback", "--force").returncode == 0, "--force ends the wait")
seen = await_writer_on_server()
connect_agent(True)
agent.boot()
check_one_writer("after its boot", seen)
done()
