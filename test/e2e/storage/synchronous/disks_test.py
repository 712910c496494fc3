#!/usr/bin/env python3
"""Synchronous volumes with two copies on agents, when their disks fill, fail or are wiped, and without the server."""
import os
import shutil
import time

from lib import Lan, check, done, ledger, own_mounts, power, require, sh, synchronous

synchronous.require_kernel()
own_mounts()
lan = Lan()
api = lan.machine("server").run("server")
machines = [lan.machine(name) for name in ("till-1", "till-2")]
disks = {machine: power.Disk(machine, 512) for machine in machines}
for machine in machines:
    machine.run("agent", "--server", api.url, "--token", api.join_token(), "--images-dir", ledger.image_dir(),
                "--kubelet-arg", "eviction-hard=memory.available<1Mi", "--kubelet-arg", "eviction-pressure-transition-period=1s")
lan.until("both nodes are ready", lambda: all(api.is_ready(machine) for machine in machines))
db = ledger.Ledger("sqlite", machines)
api.must("POST", ledger.STATEFUL_SETS, db.stateful_set())


def commits(text, on=None):
    since = time.monotonic()
    require(text, lambda: db.last_commit_began > since and on in (None, db.writer), explain=lambda: api.explain() + lan.explain())


def whole():
    lan.until("both copies are in sync", lambda: len(synchronous.in_sync(api, db.claim)) == 2)


def other():
    return next(machine for machine in machines if machine != db.writer)


def copy_on(machine):
    return next(copy for copy in synchronous.record(api, db.claim)["copies"] if copy["node"] == machine.name)


def fill(machine):
    sh("dd", "if=/dev/zero", "of=" + machine.data + "/ballast", "bs=64k", "conv=fsync", check=False)


def use_new_blocks(name):
    """More than the reserve of 15 MiB, which a node releases when its disk is full."""
    api.kubectl("exec", db.pod, "--request-timeout=30s", "--", "dd", "if=/dev/urandom", "of=/data/" + name, "bs=1M", "count=20", "conv=fsync", check=False)


commits("the database runs")
whole()
volume = synchronous.volume_of(api, db.claim)

# ---- The secondary's disk fills.
full = other()
fill(full)
use_new_blocks("one")
lan.until("the full copy reports its cause", lambda: "No space left" in copy_on(full).get("problem", ""))
check(not copy_on(full)["inSync"], "it is not in sync")
commits("commits continue on the last copy")
lan.until("the claim says so", lambda: "No space left" in api.kubectl("describe", "pvc", db.claim))
os.remove(full.data + "/ballast")
whole()

# ---- The primary's disk fills.
full, spare = db.writer, other()
fill(full)
use_new_blocks("two")
commits("the pod moves to the other copy when the primary's disk is full", on=spare)
os.remove(full.data + "/ballast")
whole()

# ---- The primary's disk fails.
failed, spare = db.writer, other()
disks[failed].fail()
commits("the pod moves to the other copy when the primary's disk fails", on=spare)
disks[failed].remount()
failed.start()
whole()

# ---- A copy is wiped.
wiped, old_id = other(), copy_on(other())["id"]
disks[wiped].remount()
shutil.rmtree(synchronous.copy_directory(wiped, volume))
wiped.start()
lan.until("a wiped copy gets a new identity and is filled", lambda: copy_on(wiped)["id"] != old_id and copy_on(wiped)["inSync"])
api.kubectl("cordon", db.writer.name)
api.kubectl("delete", "pod", db.pod)
commits("the pod can move to it", on=wiped)
whole()

# ---- Both nodes lose power and start without the server.
api.stop()
commits("commits continue without the server")
time.sleep(5)  # The pod has just moved, and a node syncs a new pod to its disk about a second after starting it.
for machine in machines:
    disks[machine].cut_power()
for machine in machines:
    power.plug_in(machine)
    machine.start()
commits("the pod runs again after a power cut of both nodes, without the server", on=wiped)

# ---- Without the server, nobody can tell a dead copy from a partition.
lan.cut(wiped)
time.sleep(0.5)
cut_at = time.monotonic()
lan.until("a primary that reaches nobody kills its pod",
          lambda: not any(synchronous.arguments(pid)[0] == "nc" for pid in synchronous.processes(wiped)))
check(db.last_commit_began < cut_at, "it acknowledged nothing meanwhile")
lan.heal()
commits("the pod runs again when the copies reach each other, still without the server")
problems = db.verify()
check(not problems, "all %d acknowledged commits are there: %s" % (len(db.commits), problems[:5]))
done()
