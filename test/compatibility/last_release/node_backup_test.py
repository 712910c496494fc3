#!/usr/bin/env python3
"""Node backups on a peer of the last release ($LAST): restores in both directions, an upgrade, a rollback and an old disk image."""
import os
from pathlib import Path

from compatibility.machines import CURRENT, restart, skerry, use
from lib import Lan, check, done, own_mounts, sh
from lib.replacing import backup_causes, discard_unique_backup, ledger, run_in, unique_backup_flags, wait_for_copy, wipe, write_replicated_volume

LAST = os.environ["LAST"]
own_mounts()
lan = Lan()
server = lan.machine("server").run("server", node=True, executable=LAST)
till = lan.agent(server, "--node-label", "role=db", name="till", executable=LAST)
lan.until("both nodes are ready", lambda: server.is_ready(server) and server.is_ready(till))
ENABLE = ("replace", "enable", "server", "till", "--every", "200ms")
code = skerry(server, *ENABLE)


def write(row):
    lan.until("the pod writes a row", lambda: run_in(till, "db", f"echo {row} | tee /data/rows; sync"))
    wait_for_copy(till)


def replace(executable, *flags):
    wipe(till)
    till.run("agent", "--server", server.url, "--replace-code", code, *(flags or ("--replace", "till")), executable=executable)


def has(what, row):
    check(lan.until("the pod runs", lambda: run_in(till, "db", "cat /data/rows")) == row, what)


def is_packed():
    return any(part.get("stamp", "").startswith("packs:") for part in ledger(till)["parts"].values())


write_replicated_volume(server, till)
till.lose_power()
sh("cp", "-a", till.data, till.dir + "/image")
till.start()
write("old")
wipe(till)
os.rename(till.dir + "/image", till.data)
use(till, CURRENT)
till.start()
replace(CURRENT, *unique_backup_flags(till))
has("a backup of the last release survives an older disk, and is restored", "old")

write("new")
check(is_packed(), "an old peer stores packs")
replace(LAST)
lan.until("an old replacement asks for a newer version", lambda: not till.alive() and "INSTALL A NEWER VERSION" in till.tail())
use(till, CURRENT)
till.start()
has("which restores them", "new")

write("rolled-back")
restart(till, LAST)
lan.until("a rollback copies an unchanged volume again", lambda: not is_packed())
replace(LAST)
has("so the last release restores it", "rolled-back")

run_in(till, "db", "head -c 10000000 /dev/urandom >/data/large")
write("large")
kept = sum(path.stat().st_size + 8192 for path in Path(server.data, "agent/estate/kept/till/chunks").iterdir())
Path(till.dir, "code").write_text(code)
for spare_mb, converts in ((6, False), (60, True)):
    room = str(kept + (spare_mb << 20))
    skerry(server, *ENABLE, "--code-file", till.dir + "/code", "--max-size", room)
    lan.until("the peer has the new limit", lambda room=room: room in Path(server.data, "agent/estate/holding.json").read_text())
    restart(till, CURRENT)
    write("upgraded")
    check(is_packed() == converts, f"backups continue after an upgrade with {spare_mb} MB to spare")

print("a node of the last release returns from a disk image, and its peer is current")
restart(server, CURRENT)
restart(till, LAST)
write("imaged")
till.lose_power()
sh("cp", "-a", till.data, till.dir + "/image")
given = ledger(server)["generation"]
till.start()
write("unique")
lan.until("the peer gives it a newer backup of its own", lambda: ledger(server)["generation"] != given)
check(not Path(server.data, "agent/estate/kept/till/aside").exists(), "restarts set nothing aside")
wipe(till)
os.rename(till.dir + "/image", till.data)
restart(server, CURRENT)
till.start()
flags = unique_backup_flags(server)
write("diverged")
lan.until("skerry status reports it", lambda: "SetAside" in backup_causes(server))
restart(server, LAST)
write("pruned")
restart(server, CURRENT)
replace(CURRENT, *flags)
has("the peer has kept the backup, also across its own rollback", "unique")
discard_unique_backup(server, server)
done()
