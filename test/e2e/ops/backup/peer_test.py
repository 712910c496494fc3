#!/usr/bin/env python3
"""A schedule stores its backups on a LAN peer. An absent peer is no empty repository, and its files restore without the cluster."""
import json
from pathlib import Path

from lib import Lan, check, done, own_mounts, sh, synchronous, temp_dir

SCHEDULES = "/apis/skerry.io/v1/namespaces/default/backupschedules"
NIGHTLY, PODS = SCHEDULES + "/nightly", "/api/v1/namespaces/default/pods"
FLAGS = ["--backup-peer", "office", "--s3-passphrase", "sesame"]


def status():
    return server.must("GET", NIGHTLY).get("status", {})


def run_now():
    server.patch(NIGHTLY + "/status", {"status": {"lastScheduleTime": "2020-01-01T00:00:00Z"}})
    server.patch(NIGHTLY, {"spec": {"staleAfter": f"{server.must('GET', NIGHTLY)['metadata']['generation'] + 1}h"}})


def back_up(what):
    before = status().get("lastVerifiedBackup")
    run_now()
    lan.until(what, lambda: status().get("lastVerifiedBackup") not in (before, None) and status()["state"] == "Scheduled")
    return status()["lastVerifiedBackup"]


def fails_with(text):
    run_now()
    lan.until("the schedule reports: " + text, lambda: text in status().get("message", ""))


def in_pod(machine, script):
    lan.until("the pod runs", lambda: machine.must("GET", PODS + "/db")["status"]["phase"] == "Running")
    return sh(*machine.command("exec", "db", "--", "sh", "-c", script)).stdout


def backup(machine, *argv):
    ended = machine.skerry("backup", *argv, "--config", "/dev/null", "--kubeconfig", machine.kubeconfig)
    return ended.returncode == 0, ended.stdout + ended.stderr


def pack_bytes():
    return sum(pack.stat().st_size for pack in directory.rglob("*.pack"))


own_mounts()
lan, disk = Lan(), temp_dir()
sh("mount", "-t", "tmpfs", "-o", "size=32m", "disk", disk)
directory = Path(disk, "backups")
server = lan.machine("till").run("server", *FLAGS, node=True)
lan.until("the default service account exists", lambda: server.ask("GET", "/api/v1/namespaces/default/serviceaccounts/default")[0] == 200)
server.must("POST", synchronous.CLAIMS, synchronous.claim("db", "local-path", "32Mi"))
server.must("POST", PODS, {"metadata": {"name": "db"}, "spec": {
    "volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": "db"}}],
    "containers": [{"name": "main", "image": "skerry.local/busybox:1", "command": ["sleep", "1d"], "volumeMounts": [{"name": "v", "mountPath": "/v"}]}]}})
table = in_pod(server, "head -c 3000000 /dev/urandom >/v/table; sha256sum /v/table")
lan.until("schedules are served", lambda: server.ask("GET", SCHEDULES)[0] == 200)
server.must("POST", SCHEDULES, {"apiVersion": "skerry.io/v1", "kind": "BackupSchedule", "metadata": {"name": "nightly"},
                                "spec": {"schedule": "@every 24h", "retention": {"count": 1}}})
fails_with("must be a node of this cluster that has the setting backup-dir")
office = lan.agent(server, "--backup-dir", str(directory), name="office")
fails_with("node office: open the backup directory")
check(not status().get("checked"), "neither counts as a repository without backups")

directory.mkdir()
first = back_up("a backup reaches the peer")
second = back_up("and so does the next")
check(status()["backups"] == [second] and not list(directory.rglob(first + ".tar.sealed")), "the first one is pruned")
check(3_000_000 < pack_bytes() < 3_700_000, f"they have shared their data: {pack_bytes()}")

pack = max(directory.rglob("*.pack"), key=lambda path: path.stat().st_size)
data = bytearray(pack.read_bytes())
data[len(data) // 2] ^= 1
pack.write_bytes(data)
passed, said = backup(server, "verify", *FLAGS)
check(not passed and second + ": cannot be restored" in said, "the command finds a flipped bit: " + said)
lan.until("the schedule shows it", lambda: status().get("damagedBackups") == [second])
good = back_up("the next backup replaces the damaged data")
max(directory.rglob("*.pack"), key=lambda path: path.stat().st_size).unlink()
server.patch(NIGHTLY, {"spec": {"staleAfter": "2s"}})
lan.until("an idle schedule notices a deleted pack", lambda: status().get("damagedBackups") == [good])
back_up("and replaces it too")

in_pod(server, "head -c 14000000 /dev/urandom >/v/video")
sh("fallocate", "-l", "16m", disk + "/other")
fails_with("keeps 10% of its disk free")
in_pod(server, "rm /v/video")
good = back_up("a smaller backup fits")
check(not list((directory / ".unfinished").iterdir()), "the failed one has left no draft")

route = "/api/v1/nodes/office/proxy/backup-directory?op="
index, = directory.rglob(good + ".tar.sealed")
check(server.ask("GET", f"{route}remove&name={index.relative_to(directory)}")[0] == 405 and index.exists(), "a GET deletes nothing")
for query in "remove&name=../other", "remove&name=..%00/other", "discard&draft=../../other", "read&name=a&bytes=-1":
    refusal = sh(*server.command("create", "--raw", route + query, "-f", "/dev/null")).stdout
    check(json.loads(refusal)["reason"] == "BadRequest" and Path(disk, "other").exists(), query + " is refused")

office.stop()
server.patch(NIGHTLY, {"spec": {"staleAfter": "2s"}})
lan.until("backups that stay unreachable are stale before the next is due", lambda: status().get("stale"))
fails_with("cannot reach the backup peer office")
check(status()["backups"] == [good] and "lostBackup" not in status(), "its backups do not count as gone")

server.stop()
spare = lan.machine("spare").run("server", node=True)
local = ["--backup-dir", str(directory), "--s3-passphrase", "sesame"]
check("Another cluster has made " + good in backup(spare, "list", *local)[1], "a new cluster lists those of the lost one")
passed, said = backup(spare, "restore", good, *local)
check(passed and in_pod(spare, "sha256sum /v/table") == table, "another cluster restores from the peer's files: " + said)
sh("umount", "-l", disk)
done()
