#!/usr/bin/env python3
"""A rollback to the last release ($LAST) does not promote a stale copy that a restored datastore calls in sync."""
import os
from pathlib import Path

from compatibility.machines import CURRENT, use
from compatibility.volumes import create_claim, run_with_claim
from lib import Lan, check, done, own_mounts, poll, synchronous
from lib.replacing import CLAIM, PODS, run_in, start_pod

LAST = os.environ["LAST"]

synchronous.require_kernel()
own_mounts()
lan = Lan()
server = lan.machine("server").run("server")
stale, ahead = (lan.agent(server, name=name) for name in ("stale", "ahead"))


def run_version(executable, *machines):
    for machine in machines:
        machine.lose_power()
        use(machine, executable)
        machine.start()


def restore_and_roll_back(line):
    """Only the node `ahead` has the line, and it is off."""
    lan.until("both copies are in sync", lambda: len(synchronous.in_sync(server, "data")) == 2)
    server.skerry("snapshot", "save", line).check_returncode()
    stale.lose_power()
    run_with_claim(server, "data", f"echo {line} >>log; sync", "ahead")
    ahead.lose_power()
    server.stop()
    server.skerry("snapshot", "restore", line).check_returncode()
    server.start()
    lan.until("the volume waits for its copies", lambda: "DataUnavailable" in str(server.ask("GET", CLAIM)))
    run_version(LAST, server, stale)


lan.until("both nodes are ready", lambda: server.is_ready(stale) and server.is_ready(ahead))
create_claim(server, "data", "synchronous")
run_with_claim(server, "data", "echo first >log; sync", "stale")

restore_and_roll_back("second")
before = synchronous.record(server, "data")
start_pod(server, "db", "echo pod >>/data/log; sync", {"kubernetes.io/hostname": "stale"}, claim="data")
check(not poll(lambda: synchronous.record(server, "data") != before or run_in(stale, "db", "echo up"), 20), "the last release leaves the volume alone")
check("CopiesUnconfirmed" in str(server.must("GET", CLAIM)), "and the claim still says why")
run_version(CURRENT, server, stale, ahead)
lan.until("after another upgrade, it has all writes", lambda: run_in(stale, "db", "cat /data/log").split() == ["first", "second", "pod"])
server.must("DELETE", PODS + "/db")
lan.until("it is detached", lambda: not synchronous.record(server, "data")["attached"])

restore_and_roll_back("third")
run_version(LAST, ahead)
manifest = Path(server.dir, "volume.json")
manifest.write_text(server.kubectl("get", "pv", synchronous.volume_of(server, "data"), "-o", "json").replace("restoredLineage", "lineage"))
server.kubectl("replace", "-f", str(manifest))
server.kubectl("annotate", "pv", synchronous.volume_of(server, "data"), "skerry.io/record-restored-")
server.kubectl("patch", "pvc", "data", "--subresource=status", "--type=merge", "-p", '{"status":{"conditions":null}}')
check(run_with_claim(server, "data", "tail -n 1 log", "stale").strip() == "third", "the manual's commands let the last release continue with all writes")
check("DataUnavailable" not in str(server.must("GET", CLAIM)["status"]), "and clear the condition")
run_version(CURRENT, server)
check(run_with_claim(server, "data", "tail -n 1 log", "ahead").strip() == "third", "a later upgrade does not wait again")
done()
