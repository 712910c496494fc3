#!/usr/bin/env python3
# Long: it starts a migration for each step.
# Runs alone: two sets of Kubernetes components overload a small machine.
"""A kill or a power cut at each step of a migration, a rollback and a finish leaves either k3s or Skerry working."""
import os
import time

from k3s_site import Site
from shop import SKERRY, Shop, migrate, phase

from lib import check, done, poll, require

site = Site(servers=1, agents=0)
server = site.server
shop = Shop(site)


def wait_for_line(text):
    log, deadline = server.path("/etc/skerry/migration/log"), time.monotonic() + 300
    while time.monotonic() < deadline:
        try:
            if text in log.read_text():
                return True
        except FileNotFoundError:
            pass
        time.sleep(0.002)
    return False


def interrupt(subcommand, line, how):
    """Returns the phase in which the migration comes to rest."""
    if server.path("/etc/skerry/migration/log").exists():
        os.remove(server.path("/etc/skerry/migration/log"))
    command = server.spawn(SKERRY, "migrate", subcommand)
    require(f"`{subcommand}` reaches {line!r}", lambda: wait_for_line(line))
    if how == "power cut":
        server.power_cut()
        server.boot()
    else:
        server.run("systemctl", "kill", "--signal=KILL", "skerry-migrate")
    command.kill()
    rests = poll(lambda: phase(server) in ("Migrated", "RolledBack", "Finished"), 400)
    check(rests, "it comes to rest:\n" + migrate(server, "status").stdout)
    shop.check_served_by("k3s" if phase(server) == "RolledBack" else "skerry", f"after a {how} at {line!r} ({phase(server)})")
    site.wait_until_ready()
    return phase(server)


for how in ("kill", "power cut"):
    for line in ("Closing k3s's API", "Copied ", "Stopping k3s", "Stopping the pods", "The pods have stopped", "Starting Skerry"):
        result = interrupt("from-k3s", line, how)
        # The first step is announced before it is recorded, and the last one may be over when the signal arrives.
        check(result == "RolledBack" or line in ("Closing k3s's API", "Starting Skerry"), "an interrupted switch is rolled back")
        if result == "Migrated":
            check(migrate(server, "rollback").returncode == 0, "it rolls back")
            shop.check_served_by("k3s", "after the rollback")
            site.wait_until_ready()
    for forward, back in (("Copying image", "Stopping Skerry"), ("Waiting: the workloads are ready", "left behind")):
        check(interrupt("from-k3s", forward, how) == "Migrated", "the migration continues")
        check(interrupt("rollback", back, how) == "RolledBack", "the rollback continues")
check(migrate(server, "from-k3s").returncode == 0, "a migration succeeds after all that")
check(interrupt("finish", "Removing k3s", "power cut") == "Finished", "the removal of k3s continues")
done()
