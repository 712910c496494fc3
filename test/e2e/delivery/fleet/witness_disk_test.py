#!/usr/bin/env python3
"""A witness with a failing disk does not count as a healthy voter, whether it is a process or a share."""
import importlib
import pathlib

from disk_faults import FAILS, HANGS, disk_fault
from hubs import Hubs, run, url_of
from lib import Lan, done, own_mounts, sh, temp_dir


def status():
    return run(site, "status", "-o", "json", "--timeout", "20s")[1]


def expect_fault(words):
    lan.until("status reports the witness: " + words, lambda: "Member witness" in (report := status()) and words in report)


def expect_recovery():
    lan.until("all members are up", lambda: [row[2] for row in site.members() if row[0] == "witness"] == ["heard"])


def add_witness(*where):
    lan.until("a witness is added", lambda: run(site, "member", "add-witness", *where)[0] == 0)
    expect_recovery()


own_mounts()
lan = Lan()
hubs = Hubs(lan, 1)
site = hubs.start_site("shop", url_of(hubs.alive[0]), "--hub-heartbeat", "1s", "--cluster-init")
lan.machine().run("server", *site.joining())
lan.wait_voters(site, 2)
witness = importlib.import_module("e2e.control.servers.two_boxes").Process(lan)  # It needs the module that Lan has loaded.
add_witness(*witness.where)
hubs.sees("shop", "Healthy")

lan.cut(witness.machine)  # The first poll after a start causes a write. The next one would be due only in 15 minutes.
witness.kill()
witness.start()
with disk_fault(witness.machine, FAILS):
    lan.heal()
    expect_fault("Input/output error")
    lan.until("the hub reports it", lambda: [one["name"] for one in hubs.status("shop").get("causes", [])] == ["witness"])
expect_recovery()
hubs.sees("shop", "Healthy")
with disk_fault(witness.machine, HANGS, "openat", witness.folder + "/disk-probe"):
    expect_fault("no answer")

lan.until("the witness is removed", lambda: run(site, "member", "remove", "witness")[0] == 0 or len(site.members()) == 2)
share = pathlib.Path(temp_dir())
sh("mount", "-t", "tmpfs", "-o", "size=2m", "tmpfs", str(share))
try:
    add_witness(str(share))
    (share / "filler").write_bytes(bytes(3 << 19))
    expect_fault("No space left")
    (share / "filler").unlink()
    expect_recovery()
    lan.until("the share becomes read-only", lambda: sh("mount", "-o", "remount,ro", str(share), check=False).returncode == 0)
    expect_fault("Read-only file system")
finally:
    sh("umount", "--lazy", str(share))
done()
