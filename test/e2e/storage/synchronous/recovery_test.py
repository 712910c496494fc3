#!/usr/bin/env python3
"""A synchronous volume on two agents through an orderly shutdown, `skerry killall`, a server that is rolled back, and
the loss of the last copy that is in sync."""
import os
import re
import shutil
import time

from lib import SKERRY, Lan, check, done, ledger, own_mounts, power, require, sh, synchronous
from lib.rollback import accept_older_state, older_state_remedy

synchronous.require_kernel()
own_mounts()
sh("mount", "-t", "tmpfs", "tmpfs", "/run")  # For the file by which OpenRC says that the host shuts down.
lan = Lan()
api = lan.machine("server").run("server")
machines = [lan.machine(name) for name in ("till-1", "till-2")]
disks = {machine: power.Disk(machine, 512) for machine in machines}
for machine in machines:
    machine.run("agent", "--server", api.url, "--token", api.join_token(), "--images-dir", ledger.image_dir())
lan.until("both nodes are ready", lambda: all(api.is_ready(machine) for machine in machines))
db = ledger.Ledger("sqlite", machines)
api.must("POST", ledger.STATEFUL_SETS, db.stateful_set())


def until(text, holds):
    return require(text, holds, explain=lambda: api.explain() + lan.explain())


def commits(text, on=None):
    since = time.monotonic()
    until(text, lambda: db.last_commit_began > since and on in (None, db.writer))


def whole():
    until("both copies are in sync", lambda: len(synchronous.in_sync(api, db.claim)) == 2)


def other():
    return next(machine for machine in machines if machine != db.writer)


def in_pod(script):
    return api.kubectl("exec", db.pod, "--", "sh", "-c", script).strip()


def keeps_unsynced_file(name, stop):
    """`stop` takes the primary down."""
    stopped, spare = db.writer, other()
    until("the pod writes a file and does not sync it", lambda: in_pod(f"echo kept >/data/{name} && echo written") == "written")
    stop(stopped)
    disks[stopped].cut_power()
    commits("the pod moves", on=spare)
    until(f"the file has survived the {name}", lambda: in_pod(f"cat /data/{name}") == "kept")
    power.plug_in(stopped)
    stopped.start()
    whole()


def shut_down(machine):
    os.mkdir("/run/openrc")
    with open("/run/openrc/softlevel", "w") as level:
        level.write("shutdown")
    machine.stop()
    shutil.rmtree("/run/openrc")


commits("the database runs")
whole()
volume = synchronous.volume_of(api, db.claim)
keeps_unsynced_file("shutdown", shut_down)
keeps_unsynced_file("killall", lambda machine: sh(*machine.inside, SKERRY, "killall", *machine.own))

# ---- The server is rolled back to a record in which a stale copy is the primary.
stale, current = db.writer, other()
api.stop()
sh("cp", "-a", api.data, api.dir + "/earlier")
disks[stale].cut_power()
api.start()
commits("the pod moves after the server's state was saved", on=current)
api.stop()
shutil.rmtree(api.data)
os.rename(api.dir + "/earlier", api.data)
api.start()
until("the node that has seen later writes reports it", lambda: older_state_remedy(api, current))
power.plug_in(stale)
stale.start()
until("the copies confirm the record, as after a restore", lambda: synchronous.record(api, db.claim)["version"] > 1_000_000)
accept_older_state(lan, api, current)
whole()
commits("the database runs again")
problems = db.verify()
check(not problems, "all %d acknowledged commits are there: %s" % (len(db.commits), problems[:5]))

# ---- The last copy that is in sync is wiped.
wiped, stale = db.writer, other()
disks[stale].cut_power()
until("one copy is left", lambda: synchronous.in_sync(api, db.claim) == {wiped.name})
commits("it gets commits that the other lacks")
disks[wiped].remount()
shutil.rmtree(synchronous.copy_directory(wiped, volume))
lost_at = time.monotonic()
power.plug_in(stale)
for machine in machines:
    machine.start()


def loss():
    conditions = api.must("GET", synchronous.CLAIMS + "/" + db.claim)["status"].get("conditions", [])
    return next((condition["message"] for condition in conditions if condition["type"] == "DataUnavailable"), "")


message = until("the claim says that its data is unavailable", loss)
check(db.last_commit_began < lost_at, "no pod got an empty or stale volume")
api.kubectl("annotate", "pvc", db.claim, re.search(r"skerry.io/accept-data-loss=\d+", message)[0])
commits("the pod runs once the loss is accepted")
until("it has the stale copy's data", lambda: in_pod("cat /data/shutdown") == "kept")
whole()

version = synchronous.record(api, db.claim)["version"]
api.stop()
api.run("server", "--accept-data-loss")
until("after --accept-data-loss the copies confirm the record", lambda: synchronous.record(api, db.claim)["version"] >= version + 1_000_000)
done()
