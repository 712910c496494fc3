#!/usr/bin/env python3
# Long: it runs three control planes.
"""Three servers lose power during the verification. Later the first one fails, the others return to k3s, and it follows them."""
from k3s_site import Site
from shop import SKERRY, Shop, migrate, phase, picky_workload, runs

from lib import check, done, poll, require

site = Site(servers=3, agents=0)
first, others = site.server, site.servers[1:]
shop = Shop(site)
site.create(picky_workload())
site.wait_until_ready()

for machine in site.machines:
    machine.spawn(SKERRY, "migrate", "from-k3s", "--force")
require("all servers run Skerry", lambda: all(phase(machine) == "Verifying" for machine in site.machines), 300)
shop.check_served_by("skerry", "during the verification")
require("all are voters", lambda: "learner" not in first.run("skerry", "member", "list").stdout)
for machine in site.machines:
    machine.power_cut()
for machine in reversed(site.machines):
    machine.boot()
shop.check_served_by("skerry", "after a power cut of all")
site.kubectl("delete", "deployment", "a-picky")
require("the migration completes", lambda: all(phase(machine) == "Migrated" for machine in site.machines), 180)

first.power_cut()
commands = [machine.spawn(SKERRY, "migrate", "rollback", "--force") for machine in others]
check([command.wait(timeout=400) for command in commands] == [0, 0], "they return to k3s without it")

first.boot()
require("the first server notices that", lambda: "another server has returned to k3s" in migrate(first, "status").stdout, 120)
check(poll(lambda: runs(first) == set()), "it stops Skerry")
check("a server has rolled back" in first.journal("skerry", 10), "which has waited since the boot")
check(migrate(first, "rollback", "--force", "--timeout", "5s").returncode == 0, "it rolls back")
shop.check_served_by("k3s", "afterwards")
done()
