#!/usr/bin/env python3
"""The faults of a disk are noticed although the datastore writes nothing to it."""
import pathlib

from disk_faults import FAILS, HANGS, disk_fault
from hubs import Hubs, run, url_of
from lib import Lan, check, done, own_mounts, sh, temp_dir


def probe_of(server):
    return server.data + "/server/disk-probe"


def status_of(server):
    return run(server, "status", "-o", "json", "--timeout", "20s")[1]


def reasons_at_hub():
    return [(cause["reason"], cause["name"]) for cause in hubs.status("shop").get("causes", [])]


own_mounts()
lan = Lan()
hubs = Hubs(lan, 1)
hub = hubs.alive[0]
lan.until("the hub has probed its disk", lambda: pathlib.Path(probe_of(hub)).exists())
for calls, fault, words in (("fdatasync", FAILS, "Input/output error"), ("pwrite64", "retval=4096", "has not stored"),
                            ("pwrite64", HANGS, "datastore does not respond")):
    with disk_fault(hub, fault, calls, probe_of(hub)):
        lan.until("status writes to the disk, and reports: " + words, lambda words=words: words in status_of(hub))
    lan.until("the fault ends", lambda: "DatastoreUnavailable" not in status_of(hub))
    hub.stop()  # The next write on request would be due only in a minute.
    hub.start()

lan.until("the hub is back", lambda: hub.ask("GET", "/apis/skerry.io/v1/fleets/default"))
with disk_fault(hub, "delay_enter=2s", "fdatasync", probe_of(hub)):
    check("DatastoreUnavailable" not in status_of(hub), "a slow write is no fault")

first = hubs.start_site("shop", url_of(hub), "--hub-heartbeat", "1s", "--cluster-init")
servers = [first, *(lan.machine().run("server", *first.joining()) for _ in range(2))]
lan.wait_voters(first, 3)
hubs.sees("shop", "Healthy")
leader = lan.leader(servers)
follower = next(server for server in servers if server is not leader)
lan.until("a follower probes its disk", lambda: pathlib.Path(probe_of(follower)).exists())

disk = pathlib.Path(temp_dir())
sh("mount", "-t", "tmpfs", "-o", "size=2m", "tmpfs", str(disk))
(disk / "probe").write_bytes(bytes(4096))
(disk / "filler").write_bytes(bytes((2 << 20) - 4096))
sh("mount", "--bind", str(disk / "probe"), probe_of(follower))
try:
    lan.until("the hub shows that the follower's disk is full", lambda: reasons_at_hub() == [("ServerDiskFailing", follower.name)])
    check(hubs.status("shop")["revisionHealth"] == "Healthy", "that holds no rollout")
    lan.until("status on the leader gives the error", lambda: "No space left" in status_of(leader))
    (disk / "filler").unlink()
    hubs.sees("shop", "Healthy")
finally:
    sh("umount", "--lazy", probe_of(follower), str(disk))

with disk_fault(follower, "error=EROFS", "openat,pwrite64,fsync,fdatasync"):
    lan.until("the hub shows a follower whose disk is read-only", lambda: ("ServerDiskFailing", follower.name) in reasons_at_hub())
    lan.until("and so does status on the leader", lambda: "Read-only file system" in status_of(leader))
done()
