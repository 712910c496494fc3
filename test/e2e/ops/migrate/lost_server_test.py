#!/usr/bin/env python3
# Long: it runs three control planes.
# Runs alone: two sets of Kubernetes components overload a small machine.
"""Three servers lose power during the verification, and a server that was left out boots its k3s.

Later the first server fails, another one is forced back to k3s, and all hosts follow it."""
import json

from k3s_site import Site
from shop import SKERRY, Shop, migrate, phase, picky_workload, runs
from stray_k3s import Refusal, stray_k3s

from lib import check, done, poll, require

LEFT_OUT = "10.99.0.50"

site = Site(servers=3, agents=1)
(first, second, third), (agent,) = site.servers, site.agents
balancer = agent.path("/var/lib/rancher/k3s/agent/etc/k3s-agent-load-balancer.json")
known = json.loads(balancer.read_text())
balancer.write_text(json.dumps({**known, "ServerAddresses": [*known["ServerAddresses"], LEFT_OUT + ":6443"]}))
shop = Shop(site)
site.create(picky_workload())
site.wait_until_ready()

for machine in site.machines:
    machine.spawn(SKERRY, "migrate", "from-k3s", "--force")
require("all hosts run Skerry", lambda: all(phase(machine) == "Verifying" for machine in site.machines), 300)
shop.check_served_by("skerry", "during the verification")
require("all are voters", lambda: "learner" not in first.run("skerry", "member", "list").stdout)
for machine in site.machines:
    machine.power_cut()
for machine in reversed(site.machines):
    machine.boot()
shop.check_served_by("skerry", "after a power cut of all")
site.kubectl("delete", "deployment", "a-picky")
require("the migration completes", lambda: all(phase(machine) == "Migrated" for machine in site.machines), 180)

third.power_cut()
with stray_k3s(site, third.address):
    require("k3s beside a majority is reported", lambda: "Stop k3s there" in migrate(first, "status").stdout, 60)
    check([phase(machine) for machine in (first, second, agent)] == ["Migrated"] * 3, "and no host follows it")
require("the report ends with it", lambda: "Stop k3s there" not in migrate(first, "status").stdout, 60)

with stray_k3s(site, LEFT_OUT):
    for machine in (first, second, agent):
        machine.power_cut()
    Refusal.count = 0
    agent.boot()
    require("the agent hears only a server that was left out", lambda: Refusal.count >= 8 or phase(agent) != "Migrated", 240)
    check(phase(agent) == "Migrated" and runs(agent) == {"skerry"}, "it keeps running Skerry")
    check(poll(lambda: f"k3s answers at https://{LEFT_OUT}" in migrate(agent, "status").stdout, 60), "and reports that server")

# Without a quorum of etcd the stand-in's port stays closed, so the mock answers for the server that has returned.
third.boot()
with stray_k3s(site, second.address):
    require("the other hosts follow a server that has migrated", lambda: all(runs(machine) == {"k3s"} for machine in (third, agent)), 240)
second.boot()
check(migrate(second, "rollback", "--force").returncode == 0, "that server rolls back without the first one")
require("and the others complete their rollback", lambda: all(phase(machine) == "RolledBack" for machine in (third, agent)), 300)

first.boot()
require("the first server notices that", lambda: "another server has returned to k3s" in migrate(first, "status").stdout, 120)
check(poll(lambda: runs(first) == set()), "it stops Skerry")
check("a server has rolled back" in first.journal("skerry", 10), "which has waited since the boot")
check(migrate(first, "rollback", "--force", "--timeout", "5s").returncode == 0, "it rolls back")
shop.check_served_by("k3s", "afterwards")
done()
