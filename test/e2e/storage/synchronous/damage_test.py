#!/usr/bin/env python3
"""A synchronous volume with wrong bytes, deleted files and a restored datastore. The test runs the remedies that the claim prints."""
import glob
import mmap
import os
import re
import shutil

from lib import SKERRY, check, done, ledger, power, sh, synchronous, temp_dir
from two_copies import TwoCopies

BACKUPS = ["--backup-dir", temp_dir(), "--s3-passphrase", "sesame"]
SCHEDULES = "/apis/skerry.io/v1/namespaces/default/backupschedules"
site = TwoCopies(*BACKUPS)
api, machines, disks, db = site.api, site.machines, site.disks, site.db
until, whole, in_pod = site.until, site.whole, site.in_pod


def write(name, text):
    until(f"the pod writes {text}", lambda: in_pod(f"echo {text} | dd of=/data/{name} bs=4096 conv=sync,notrunc,fsync 2>/dev/null && echo done") == "done")


def read(name):
    return in_pod(f"dd if=/data/{name} bs=4096 iflag=direct 2>&1 | head -1")


def image(machine):
    return synchronous.copy_directory(machine, volume) + "/data.img"


def place_of(text, path):
    if not os.path.exists(path) or not os.path.getsize(path):
        return None
    with open(path, "rb") as file, mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ) as data:
        return max(data.find(text.encode()), 0)


def damage(machine, text, wrong=b"#"):
    with open(image(machine), "r+b") as file:
        file.seek(until(f"{machine.name} has {text}", lambda: place_of(text, image(machine))))
        file.write(wrong)


def condition(kind):
    code, claim = api.ask("GET", f"{synchronous.CLAIMS}/{db.claim}")
    return code == 200 and next((one["message"] for one in claim["status"].get("conditions", []) if one["type"] == kind), "")


def schedule():
    return api.must("GET", SCHEDULES + "/nightly").get("status", {})


def scrub(value):
    api.kubectl("annotate", "--overwrite", "pv", volume, "skerry.io/scrub=" + value)


write("account", "balance=1000")
primary, secondary = whole()
volume = synchronous.volume_of(api, db.claim)

# ---- Wrong bytes.
damage(primary, "balance=1000")
check(read("account") == "balance=1000" and place_of("balance=1000", image(primary)), "a read repairs the primary")
damage(secondary, "balance=1000")
scrub("first")
until("a scrub repairs the secondary", lambda: place_of("balance=1000", image(secondary)))
for machine in machines:
    damage(machine, "balance=1000")
check("error" in read("account"), "a block without a good copy cannot be read")
until("the claim says so", lambda: "overwrite the files" in condition("DataDamaged"))
write("account", "balance=2000")
until("until the file is overwritten", lambda: condition("DataDamaged") == "")

# ---- The other remedy. It would undo later commits, so the ledger begins again.
check(not db.verify(), "no commit is lost so far")
db.stop()
api.must("POST", SCHEDULES, {"apiVersion": "skerry.io/v1", "kind": "BackupSchedule", "metadata": {"name": "nightly"}, "spec": {"schedule": "@every 24h"}})
until("the schedule is idle", lambda: schedule().get("state") == "Scheduled")
api.patch(SCHEDULES + "/nightly/status", {"status": {"lastScheduleTime": "2020-01-01T00:00:00Z"}})
api.patch(SCHEDULES + "/nightly", {"spec": {"retention": {"count": 3}}})
backup = until("it makes a backup", lambda: (now := schedule())["lastScheduleTime"] > "2021" and now.get("lastVerifiedBackup"))
write("account", "balance=3000")
for machine in machines:
    damage(machine, "balance=3000")
read("account")
until("the claim advises a restore", lambda: "Restore a backup" in condition("DataDamaged"))
api.kubectl("annotate", "backupschedule", "nightly", "skerry.io/restore=" + backup)
until("which brings the file back", lambda: schedule().get("handledRestore") and read("account") == "balance=2000")
check(not condition("DataDamaged") and place_of("#alance=3000", image(primary)), "in a fresh volume, while the damaged one is kept")
db = ledger.Ledger("sqlite", machines)
whole()
volume = synchronous.volume_of(api, db.claim)

# ---- Deleted files.
for machine in machines:
    shutil.rmtree(os.path.dirname(image(machine)))
until("deleted copies are written again", lambda: all(place_of("balance=2000", image(machine)) for machine in machines))
until("and the pod has its data", lambda: read("account") == "balance=2000")


# ---- The datastore is restored while only a stale copy runs.
def restore_beside_stale_copy(text):
    current, stale = whole()
    sh(*api.inside, SKERRY, "snapshot", "save", text, *api.own)
    disks[stale].cut_power()
    write("orders", text)
    disks[current].cut_power()
    api.stop()
    sh(*api.inside, SKERRY, "snapshot", "restore", text, *api.own)
    api.start()
    boot(stale)
    until("the claim waits for the other copy", lambda: f"copies on {current.name} may" in (condition("DataUnavailable") or ""))
    return current


def boot(machine):
    power.plug_in(machine)
    machine.start()


boot(restore_beside_stale_copy("monday"))
until("the newer copy wins when it returns", lambda: read("orders") == "monday")
whole()
check(not condition("CopySetAside") and not db.verify(), "no commit is lost, and no copy is set aside")

newer = restore_beside_stale_copy("tuesday")
refusal = sh(*api.inside, SKERRY, "backup", "restore", backup, "--keep-intact", *api.own, "--kubeconfig", api.kubeconfig, *BACKUPS, check=False).stderr
check("may be intact" in refusal, "no backup replaces unconfirmed copies: " + refusal)
api.kubectl(*re.search("`kubectl (.*)`", condition("DataUnavailable"))[1].split())
until("a person lets the stale copy continue", lambda: read("orders") == "monday")
boot(newer)
directory = re.search(r"delete (\S+) on node " + newer.name, until("the newer copy is set aside", lambda: condition("CopySetAside")))[1]
whole()
check(glob.glob(os.path.dirname(directory) + "/*") == [directory] and place_of("tuesday", directory + "/data.img"), "it keeps the later write")
set_aside = shutil.move(directory, newer.data)
sh("sync", "-f", newer.data)
until("the warning ends when it is deleted", lambda: condition("CopySetAside") == "")

# ---- A block is damaged in a power cut, and its copy starts alone.
primary, secondary = whole()
write("account", "balance=4000")
for machine in machines:
    disks[machine].cut_power()
damage(primary, "balance=4000", b"###")
boot(primary)
until("the copy cannot tell the damage from a write", lambda: read("account") == "###ance=4000")
boot(secondary)
saved = re.search(r"delete (\S+) on node", until("the other copy saves its block", lambda: condition("BlocksReplaced")))[1]
whole()
copy = shutil.copy(image(secondary), temp_dir())
sh("dd", f"if={saved}/1.img", "of=" + copy, "bs=4096", "conv=sparse,notrunc")
check(place_of("balance=4000", copy) == place_of("###ance=4000", image(primary)), "the manual's command puts it back")
shutil.rmtree(saved)
until("the condition ends when the directory is deleted", lambda: condition("BlocksReplaced") == "")

# ---- A copy that was set aside outlives its volume.
shutil.move(set_aside, directory)
api.kubectl("delete", "backupschedules,statefulsets,pvc", "--all", "--wait=false")
report = "no longer holds: save what you need from its data.img, and then delete " + directory
until("its node reports it", lambda: report in api.skerry("status", "-o", "json").stdout)
shutil.rmtree(directory)
until("until it is deleted", lambda: "VolumeCopySetAside" not in api.skerry("status", "-o", "json").stdout)
done()
