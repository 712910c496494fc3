#!/usr/bin/env python3
# Long: it migrates three times.
# Runs alone: two sets of Kubernetes components overload a small machine.
"""A rollback with a full disk, with an operator that replicates data, and with an agent that has lost k3s."""
import os
import signal

import k3s_packaged
from k3s_packaged import make
from k3s_site import Site
from shop import SKERRY, Shop, has_process, migrate, phase, picky_workload, runs

from lib import check, done, poll, require

site = Site(servers=1, agents=1)
server, agent = site.server, site.agents[0]
shop = Shop(site)
site.create(picky_workload())
site.wait_until_ready()


def start_migration():
    commands = [machine.spawn(SKERRY, "migrate", "from-k3s", "--force", "--timeout", "30s") for machine in site.machines]
    require("Skerry starts", lambda: phase(server) == "Verifying", 300)
    return commands[0]


print("a full disk")
server.run("sh", "-ec", "mkdir /etc/skerry; mount -t tmpfs -o size=1m tmpfs /etc/skerry")
command = start_migration()
filler = server.spawn("sh", "-c", "exec 2>/dev/null; while :; do cat /dev/zero >>/etc/skerry/filler; sleep 0.5; done")
output = command.communicate(timeout=400)[0]
check(command.returncode == 1 and "No space left" in output, "the command ends with the cause: " + output[-300:])
shop.check_served_by("k3s", "while the disk is full")
os.killpg(filler.pid, signal.SIGKILL)
server.run("rm", "/etc/skerry/filler")
check(poll(lambda: all(phase(machine) == "RolledBack" for machine in site.machines), 120), "with free space, the rollback is recorded")
shop.check_served_by("k3s", "afterwards")

print("an operator that records which copy of the data is current")
site.create(k3s_packaged.crd("postgresql.cnpg.io", "v1", "Cluster"))
require("its object exists", lambda: site.create(make("postgresql.cnpg.io/v1", "Cluster", "db")) is None)
site.wait_until_ready()
check("only through `skerry migrate rollback --force`" in migrate(server, "check").stdout, "the check announces the difference")
command = start_migration()
output = command.communicate(timeout=300)[0]
check(command.returncode == 1 and "a-picky" in output and "does not return by itself" in output, "the failure is reported: " + output)
shop.check_served_by("skerry", "after that failure")
site.kubectl("delete", "deployment", "a-picky")
check(poll(lambda: all(phase(machine) == "Migrated" for machine in site.machines), 180), "with healthy workloads, the migration completes")
refused = migrate(server, "rollback")
check(refused.returncode == 1 and "outdated copy" in refused.stderr, "a rollback is refused: " + refused.stderr)

print("an agent without k3s")
agent.run("rm", "/usr/local/bin/k3s")
back = migrate(server, "rollback", "--force")
check(back.returncode == 0 and "Accepted with --force" in back.stdout and "Warning" not in back.stdout, "unless it is forced: " + back.stdout + back.stderr)
check(runs(agent) == set() and not has_process(agent, "postgres"), "the agent has stopped its pods")
check(agent.run("sh", "-c", "ls /var/lib/skerry/storage/*db*").stdout, "and has kept the volume")
agent.power_cut()
agent.boot()
check(not poll(lambda: runs(agent), 10), "it starts none at its boot")
done()
