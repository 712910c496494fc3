#!/usr/bin/env python3
"""A node backup is repaired or reported when a peer damages it, and survives a rolled-back disk (docs/edge/node-replacement.md)."""
import os
import re
import shutil
from pathlib import Path

from lib import Lan, check, done, own_mounts, sh
from lib.faults import unreadable
from lib.replacing import PODS, backup_causes, discard_unique_backup, ledger, run_in, unique_backup_flags, wait_for_copy, wipe, write_replicated_volume

own_mounts()
lan = Lan()
server = lan.machine("server").run("server", node=True)
till = lan.agent(server, "--node-label", "role=db", name="till")
lan.until("both nodes are ready", lambda: server.is_ready(server) and server.is_ready(till))
shelf = Path(server.data, "agent/estate/kept/till")


def enable(*flags):
    return server.skerry("replace", "enable", "server", "till", "--every", "100ms", *flags).stdout.strip()


def volume():
    """Its path, and the peer's file with a pack of /data/large."""
    key, part = next((key, part) for key, part in ledger(till)["parts"].items() if "claim" in part)
    return key.removeprefix("volume"), max((shelf / "chunks" / name for name in re.findall(".{22}", part["chunks"])), key=os.path.getsize)


def flip_bit(path):
    data = bytearray(path.read_bytes())
    data[len(data) // 2] ^= 1
    path.write_bytes(data)


def reports(text):
    return text in ledger(till).get("state", "")


def roll_back_disk(row):
    """Afterwards only the backup has this row."""
    till.lose_power()
    sh("cp", "-a", till.data, till.dir + "/image")
    till.start()
    lan.until("the pod writes a row", lambda: run_in(till, "db", f"echo {row} | tee /data/rows; sync"))
    wait_for_copy(till)
    wipe(till)
    os.rename(till.dir + "/image", till.data)
    till.start()
    return unique_backup_flags(till)


code = enable()
write_replicated_volume(server, till)
run_in(till, "db", "head -c 3000000 /dev/urandom >/data/large; sync")
wait_for_copy(till)
chunk = volume()[1]
flip_bit(chunk)
lan.until("a damaged pack is replaced", lambda: not chunk.exists() and reports("kept by server"))

parts = set(ledger(till)["parts"])
with unreadable(Path(till.data, "images/images.json")):
    server.kubectl("label", "pod", "db", "changed=yes")
    lan.until("a file that cannot be read is reported", lambda: reports("images.json"))
    generation, state = ledger(till)["generation"], ledger(till)["parts"]["state"]["chunks"]
    server.kubectl("exec", "db", "--", "sh", "-c", "echo meanwhile >/data/rows; sync")
    lan.until("its volume is still copied", lambda: ledger(till)["generation"] != generation)
    check(set(ledger(till)["parts"]) == parts and any(key.startswith("layer/") for key in parts), "and the images stay in the backup")
    check(ledger(till)["parts"]["state"]["chunks"] == state, "as does the last complete state")
lan.until("the report ends with the fault", lambda: not reports("images.json"))
with unreadable(Path(till.data, "agent/identity.json")):
    lan.until("an identity that cannot be read is reported too", lambda: reports("identity.json"))
lan.until("until it can", lambda: not reports("identity.json"))

blocked = Path(till.data, "agent/estate/ledger.json")
till.kill()
sh("mount", "--bind", str(blocked), str(blocked))  # A mount point cannot be replaced.
till.start()
for row in ("first", "second"):
    head = (shelf / "head").read_bytes()
    lan.until("the pod writes a row", lambda: run_in(till, "db", f"echo {row} | tee /data/rows; sync"))
    lan.until("a host that cannot write its ledger makes backups", lambda: (shelf / "head").read_bytes() != head)
sh("umount", str(blocked))
wait_for_copy(till)

flags = roll_back_disk("newest")
wait_for_copy(till)  # On the only peer, beside the backup that is set aside.
flip_bit(shelf / "head")
wait_for_copy(till)
Path(till.dir, "code").write_text(code)
enable()
lan.until("a new code does not discard the backup", lambda: reports("enable the previous recovery code again"))
enable("--code-file", till.dir + "/code")
lan.until("the previous code is valid again", lambda: reports("kept by server") and reports("To go back to it, reinstall"))
wipe(till)
till.run("agent", "--server", server.url, *flags, "--replace-code", code)
lan.until("--replace brings the newest data back", lambda: run_in(till, "db", "cat /data/rows") == "newest")
discard_unique_backup(server, till)
wait_for_copy(till)

roll_back_disk("unwanted")
lan.until("skerry status reports the backup that is set aside", lambda: backup_causes(server) == {"SetAside"})
discard_unique_backup(server, till)
wait_for_copy(till)
check('"aside":[]' in (shelf / "head").read_text(), "the peer no longer keeps a discarded backup")
lan.until("and nothing is reported", lambda: not backup_causes(server))

storage = os.path.dirname(volume()[0])
till.lose_power()
sh("cp", "-a", storage, till.dir + "/volumes")
till.start()
lan.until("the pod writes a row", lambda: run_in(till, "db", "echo later | tee /data/rows; sync"))
wait_for_copy(till)
till.lose_power()
shutil.rmtree(storage)
os.rename(till.dir + "/volumes", storage)
till.start()
flags = unique_backup_flags(till)
wipe(till)
till.run("agent", "--server", server.url, *flags, "--replace-code", code)
lan.until("the backup survives a rollback of only the volume", lambda: run_in(till, "db", "cat /data/rows") == "later")
discard_unique_backup(server, till)
wait_for_copy(till)
check('"aside":[]' in (shelf / "head").read_text(), "a backup that was restored is no longer set aside")

chunk = volume()[1]
enable("--code-file", till.dir + "/code", "--max-size", "5Mi")
lan.until("the peer has the new limit", lambda: str(5 << 20) in Path(server.data, "agent/estate/holding.json").read_text())
lan.until("the pod replaces its data", lambda: run_in(till, "db", "head -c 6000000 /dev/urandom >/data/new && mv /data/new /data/large && sync && echo ok"))
lan.until("a volume that is too large is not copied", lambda: reports("exceeds this peer's limit"))
flip_bit(chunk)
lan.until("its old copy is found damaged", lambda: reports("the backup on server is damaged"))
check(chunk.exists(), "and is not deleted")
lan.until("skerry status reports both faults", lambda: backup_causes(server) == {"Failed", "Damaged"})

till.lose_power()
path, chunk = volume()
shutil.rmtree(os.path.dirname(path))
Path(till.data, "agent/estate/ledger.json").write_text("{}")
till.start()
lan.until("damage that cannot be repaired is reported", lambda: reports("the backup on server is damaged"))
check(chunk.exists() and volume()[1] == chunk, "a host that has lost its volume and its ledger does not delete the volume's copy")
generation = ledger(till).get("source")
lan.until("its backups continue", lambda: ledger(till).get("source") != generation)
key = ledger(till)["generation"].split("/")[0]
enable()
lan.until("they do so with a new code", lambda: not ledger(till)["generation"].startswith(key))
check(chunk.exists(), "which keeps the copy too")
server.must("DELETE", PODS + "/db?gracePeriodSeconds=0")
till.stop()
for file in Path(till.data, "agent").glob("mirror.db*"):
    file.unlink()
generation = ledger(till)["generation"]
till.start()
lan.until("they do so after the mirror is lost", lambda: ledger(till)["generation"] != generation)
check(chunk.exists(), "and the copy is still there")
server.kubectl("annotate", "node", "server", "skerry.io/swap-")  # As in a mirror or a snapshot from before it was enabled.
generation = ledger(server)["generation"]
server.stop()
shutil.rmtree(Path(till.data, "agent/estate/kept/server"))  # Its next backup is then due.
server.start()
lan.until("a peer whose Node is outdated continues", lambda: ledger(server).get("generation", generation) != generation)
check(chunk.exists(), "and keeps the copy")
lan.until("the server learns of its backups again", lambda: "skerry.io/swap" in server.must("GET", "/api/v1/nodes/server")["metadata"]["annotations"])
chunk.unlink()
lan.until("an incomplete copy of a lost volume is reported", lambda: reports("complete copy of claim default/data"))
check("only copy" in server.skerry("replace", "disable", "server").stderr, "its peer is not disabled without a confirmation")
server.skerry("replace", "disable", "server", "--force").check_returncode()
lan.until("only disabling the peer deletes its backups", lambda: not shelf.exists())
done()
