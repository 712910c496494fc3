#!/usr/bin/env python3
"""Node backups of busy, unreadable and lost volumes, and with a peer that is away (docs/edge/node-replacement.md).

BUSY_MB sets the size of the busy file.
"""
import os
import shutil
from pathlib import Path

from lib import Lan, check, done, own_mounts, sh
from lib.replacing import CLAIM, PODS, backup_causes, discard_unique_backups, ledger, run_in, start_pod, unique_backup_flags, wipe

BUSY_MB = int(os.environ.get("BUSY_MB", "20"))
own_mounts()
lan = Lan()
server = lan.machine("server").run("server")
till = lan.agent(server, "--node-label", "role=db", name="till")
left, right = lan.agent(server, name="left"), lan.agent(server, name="right")
lan.until("the nodes are ready", lambda: all(map(server.is_ready, (till, left, right))))
code = server.skerry("replace", "enable", "till", "left", "right", "--every", "100ms", "--freeze-limit", "1m").stdout.strip()


def part(claim):
    return next(({**one, "path": key.removeprefix("volume")} for key, one in ledger(till).get("parts", {}).items() if one.get("claim") == claim), {})


def reports(text):
    return text in ledger(till).get("state", "")


def run(pod, script):
    return lan.until(f"{pod} runs: {script[:40]}", lambda: run_in(till, pod, f"cd /{pod}; {script}; echo ok")).split()[:-1]


def write(claim, row, *peers):
    """The row is in the copy whose size includes the padding that follows it."""
    size = lan.until("the volume has a copy", lambda: part(claim).get("size"))
    run(claim, f"echo {row} >row; head -c 20000 /dev/urandom >>padding; sync")
    lan.until(f"{row} is copied", lambda: part(claim)["size"] > size + 15000 and ledger(till)["keepers"] == [peer.name for peer in peers])


def replace(*flags, **options):
    wipe(till)
    till.run("agent", "--server", server.url, "--replace-code", code, *(flags or ("--replace", "till")), **options)


def lose_logs():
    till.lose_power()
    shutil.rmtree(part("logs")["path"], ignore_errors=True)
    Path(part("logs")["path"] + ".img").unlink(missing_ok=True)


def lose_logs_and_right():
    lose_logs()
    right.stop()
    left.start()
    till.start()
    lan.until("it is reported", lambda: reports("no complete copy of claim default/logs"))


for name in ("data", "logs"):
    server.must("POST", CLAIM.removesuffix("/data"), {"metadata": {"name": name}, "spec": {
        "storageClassName": "replicated", "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": f"{3 * BUSY_MB}Mi"}}}})
    start_pod(server, name, f"touch /{name}/padding", {"role": "db"}, claim=name)
write("logs", "first", left, right)

print("an unreadable volume")
run("logs", "mkdir -p " + "a/" * 210)
lan.until("it is reported", lambda: reports("claim logs") and reports("too deeply"))
write("data", "beside", left, right)
lan.until("only its own claim shows it", lambda: ["NotReplicated" in str(server.must("GET", CLAIM.removesuffix("data") + name)["status"])
                                                  for name in ("data", "logs")] == [False, True])
CLAIMS = [{"name": name, "persistentVolumeClaim": {"claimName": name}} for name in ("data", "logs")]
server.must("POST", PODS, {"metadata": {"name": "both"}, "spec": {"nodeName": "till", "volumes": CLAIMS, "terminationGracePeriodSeconds": 0, "containers": [
    {"name": "main", "image": "skerry.local/busybox:1", "command": ["sleep", "9999"]}]}})
lan.until("volumes of one pod fail together", lambda: reports("volumes of namespace default: claim logs"))
server.must("DELETE", PODS + "/both")

print("a busy volume")
run("data", f"dd if=/dev/urandom of=table bs=1M count={BUSY_MB}")
COUNT = f"for at in 0 {BUSY_MB - 1}; do echo $n | dd of=table bs=1M seek=$at conv=notrunc; done"
run("data", f"n=0; {COUNT}; (while :; do n=$((n+1)); {COUNT}; usleep 5000; done) </dev/null >/dev/null 2>&1 & true")
copied = part("data")
for _ in range(2):
    copied = lan.until("it is copied from a snapshot", lambda: "frozenMs" in (now := part("data")) and now != copied and now, 120 + BUSY_MB)
    print("frozen for", copied["frozenMs"], "ms at", copied["time"])
replace()
first, last = map(int, run("data", f"for at in 0 {BUSY_MB - 1}; do dd if=table bs=1M skip=$at count=1 | head -n 1; done"))
check(first - last in (0, 1) and last > 0, f"both ends of its file are of one moment: {first}, {last}")
check(run("logs", "cat row") == ["first"], "the unreadable volume has its last good copy")
discard_unique_backups(server, till)  # The last one in which both volumes were of one moment.

print("a peer has no room for a copy that the other has")
right.stop()
shelf = right.data + "/agent/estate/kept/till"
sh("mount", "-t", "tmpfs", "-o", "size=2m", "small", shelf)
right.start()
lan.until("it is tried", lambda: os.path.exists(shelf + "/chunks"))
write("data", "beside", left)
lan.until("a backup on one peer is reported", lambda: "Degraded" in backup_causes(server))
right.stop()
sh("umount", shelf)
right.start()
run("data", "rm table")
lan.until("the smaller volume is copied", lambda: part("data")["size"] < 1 << 20 and reports("kept by left, right"))

print("a volume is lost, and the other one changes")
lose_logs()
till.start()
write("data", "ahead", left, right)
lan.until("skerry status reports it", lambda: {"OnlyCopy", "SetAside"} <= backup_causes(server))
replace(*unique_backup_flags(till))
check(run("data", "cat row") + run("logs", "cat row") == ["beside", "first"], "the peers have kept both volumes as of one moment")
write("data", "beside", left, right)
discard_unique_backups(server, till)
check(not reports("--replace-from"), "no backup awaits a decision")

print("the peer with the newest backup is away during a replacement")
left.stop()
write("data", "newest", right)
right.stop()
wipe(till)
left.start()
replace()
check(run("data", "cat row") == ["beside"], "the older backup is restored")
write("data", "diverged", left)
right.start()
flags = unique_backup_flags(till)
write("data", "further", left, right)
replace(*flags)
check((row := run("data", "cat row")) == ["newest"], f"the printed flags restore the backup that was away: {flags}, {row}")
check(unique_backup_flags(till)[-1].startswith("left:"), "and the other is kept in turn")
write("logs", "older", left, right)
discard_unique_backups(server, till)

print("a volume is lost together with the peer that has its last copy")
left.stop()
write("logs", "lost", right)
lose_logs_and_right()
write("data", "last", left)
check(unique_backup_flags(till)[-1].startswith("left:"), "the peer that was away sets its backup aside")
discard_unique_backups(server, till)
write("data", "last", left)
replace(wait=False)
lan.until("the replacement waits for that peer", lambda: "older copy or none with `--replace-from left`" in till.tail(4000))
replace("--replace", "till", "--replace-from", "left")
check(run("data", "cat row") + run("logs", "cat row") == ["last", "older"], "the other volume is current, and the lost one has its older copy")
right.start()
check(unique_backup_flags(till)[-1].startswith("right:"), "its newer copy is kept when that peer returns")
discard_unique_backups(server, till)

print("a replacement cannot read the stale peer's generation, and has no copy of a volume to give it")
write("logs", "stale", left, right)
left.stop()
write("logs", "fresh", right)
replace()
write("data", "heir", right)
lose_logs_and_right()
write("data", "continued", left)
replace("--replace", "till", "--replace-from", "left")
check(run("data", "cat row") + run("logs", "cat row") == ["continued", "stale"], "that peer gets backups, and keeps its older copy")
done()
