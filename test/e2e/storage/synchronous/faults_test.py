#!/usr/bin/env python3
"""Random power cuts, kills and partitions on three servers, under PostgreSQL and SQLite on synchronous volumes.

    faults_test.py [FAULTS [SEED]]

Each fault begins as soon as both databases have committed again after the previous one, so many hit a volume that is
still catching up. `make test-volume-faults` runs 1,000 of them.
"""
import collections
import contextlib
import os
import random
import signal
import sys
import time

from lib import Lan, check, done, failover, ledger, own_mounts, poll, power, synchronous

FAULTS = int(sys.argv[1]) if len(sys.argv) > 1 else 4
SEED = int(sys.argv[2]) if len(sys.argv) > 2 else 1

synchronous.require_kernel()
own_mounts()
choice = random.Random(SEED)
lan = Lan()
machines = [lan.machine() for _ in range(3)]
disks = {machine: power.Disk(machine, 2048) for machine in machines}
images = ["--images-dir", ledger.image_dir()]
machines[0].run("server", "--cluster-init", *images, node=True)
for machine in machines[1:]:
    machine.run("server", *machines[0].joining(), *images, node=True)
lan.wait_voters(machines[0], 3)
lan.until("all nodes are ready", lambda: all(machines[0].is_ready(machine) for machine in machines))
databases = [ledger.Ledger(kind, machines, pause=0.05) for kind in ("postgres", "sqlite")]
for db in databases:
    machines[0].must("POST", ledger.STATEFUL_SETS, db.stateful_set())
lan.until("both databases run on three copies",
          lambda: all(db.commits and len(synchronous.in_sync(machines[0], db.claim)) == 3 for db in databases), 300)


def victim():
    return choice.choice([db.writer for db in databases] + [choice.choice(machines)])


def last_a_while():
    """Shorter than any timeout, long enough to drop a secondary, or long enough to fail over."""
    time.sleep(choice.choice([choice.uniform(0, 1.5), choice.uniform(1.5, 4), choice.uniform(4, 9)]))


def cut_power(victims):
    for machine in victims:
        failover.unplug(machine)
    for machine in victims:
        disks[machine].fail()
    for machine in victims:
        disks[machine].remount()
    last_a_while()
    for machine in victims:
        power.plug_in(machine)
        machine.start(wait=False)


def kill(command):
    pids = [pid for pid in synchronous.processes(victim()) if command(synchronous.arguments(pid))]
    for pid in pids:
        with contextlib.suppress(ProcessLookupError):
            os.kill(pid, signal.SIGKILL)
    return bool(pids)


def partition(these, those=None, one_way=False):
    lan.cut(these, those, one_way)
    last_a_while()
    lan.heal()


def power_cut_of_one():
    cut_power([victim()])


def power_cut_of_two():
    cut_power(choice.sample(machines, 2))


def power_cut_of_all():
    cut_power(machines)


def kill_of_skerry():
    machine = victim()
    machine.kill()
    time.sleep(choice.uniform(0, 1))
    machine.start(wait=False)


def kill_of_copy_processes():
    poll(lambda: kill(lambda arguments: arguments[1:2] == ["__replicate"]))


def kill_of_databases():
    poll(lambda: kill(lambda arguments: arguments[0].startswith(("postgres", "sqlite3"))))


def isolation():
    partition(victim())


def broken_link():
    machine = victim()
    partition([machine], [choice.choice([other for other in machines if other != machine])], one_way=choice.random() < 0.5)


def suspension():
    machine = victim()
    failover.unplug(machine)
    power.signal_all(machine, signal.SIGSTOP)
    last_a_while()
    power.plug_in(machine)
    power.signal_all(machine, signal.SIGCONT)


def has_recovered(since):
    return all(db.last_commit_began >= since for db in databases)


def verify(db):
    """The connection may be lost to a failover that the last fault has caused."""
    with contextlib.suppress(OSError, ledger.QueryError):
        return [db.verify()]
    return None


KINDS = {power_cut_of_one: 6, power_cut_of_two: 1, power_cut_of_all: 1, kill_of_skerry: 2, kill_of_copy_processes: 3,
         kill_of_databases: 1, isolation: 3, broken_link: 2, suspension: 1}
counts, moves = collections.Counter(), 0
for number in range(1, FAULTS + 1):
    fault = choice.choices(list(KINDS), list(KINDS.values()))[0]
    writers, began = [db.writer for db in databases], time.monotonic()
    fault()
    ended = time.monotonic()
    recovered = poll(lambda since=ended: has_recovered(since), 180)
    counts[fault.__name__] += 1
    moves += sum(db.writer != writer for db, writer in zip(databases, writers, strict=True))
    print("  %d: %s for %.1f s, recovered %.1f s later" % (number, fault.__name__, ended - began, time.monotonic() - ended), flush=True)
    had_read_errors = fault == kill_of_copy_processes and sum(db.forget_read_errors() for db in databases)
    wrong = [problem for db in databases for problem in db.violations + db.corruption_reports]
    if not recovered or wrong:
        check(False, "both databases commit again, each commit only once, and report no corruption: %s" % wrong[:3])
        print([synchronous.record(machines[0], db.claim) for db in databases], machines[0].explain(), lan.explain())
        done()
    if number % 25 == 0 or number == FAULTS or had_read_errors:
        for db in databases:
            found = poll(lambda db=db: verify(db), 60)
            check(found == [[]], "after %d faults, %s is intact and has all %d acknowledged commits: %s"
                  % (number, db.kind, len(db.commits), found[0][:5] if found else "it cannot be checked"))

lan.until("all copies are in sync in the end", lambda: all(len(synchronous.in_sync(machines[0], db.claim)) == 3 for db in databases))
print("seed %d: %s; the databases moved %d times" % (SEED, dict(counts), moves))
done()
