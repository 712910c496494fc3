#!/usr/bin/env python3
"""A schedule keeps the backups of a claim that has lost its data, and its advice costs the other claims nothing."""
import os
import re
import shlex

from e2e.storage.volumes.disks import CLAIMS, PODS, VOLUMES, Machine, of_claim, until
from lib import SKERRY, check, done, sh, skip, temp_dir

SCHEDULES = "/apis/skerry.io/v1/namespaces/default/backupschedules"
OFTEN = SCHEDULES + "/often"
FLAGS = ["--backup-dir", temp_dir(), "--s3-passphrase", "sesame"]
s = Machine(*FLAGS)


def status():
    return s.must("GET", OFTEN).get("status", {})


def advice(pattern):
    return s.until("the schedule says: " + pattern, lambda: re.search(pattern, status().get("message", "")))


def suspend(is_suspended):
    s.patch(OFTEN, {"spec": {"suspend": is_suspended}})
    until("the schedule follows", lambda: (status()["state"] == "Suspended") == is_suspended)


def volume(claim):
    return s.must("GET", VOLUMES + s.must("GET", CLAIMS + claim)["spec"]["volumeName"])


def start(name, script):
    s.pod(name, of_claim(name), terminationGracePeriodSeconds=1)
    return s.run(name, script + "; sync -f /v")


def lose(name):
    s.delete(PODS + name)
    os.remove(volume(name)["spec"]["local"]["path"] + ".img")
    s.pod(name, of_claim(name), terminationGracePeriodSeconds=1)
    until("the loss is reported", lambda: "DataLost" in str(s.must("GET", CLAIMS + name)["status"]))


def skerry(*argv):
    ended = sh(SKERRY, *argv, "--config", "/dev/null", *s.own, "--kubeconfig", s.kubeconfig, *FLAGS, check=False)
    check(ended.returncode == 0, f"skerry {argv[0]} {argv[1]} succeeds: {ended.stderr}")


def backs_up():
    before = status().get("lastSuccessTime")
    s.until("backups are made", lambda: status().get("lastSuccessTime") != before)


for name, size in ("orders", "16Mi"), ("photos", "48Mi"):
    s.claim(name, size)
    start(name, "echo monday >/v/rows")
if not os.path.exists(volume("orders")["spec"]["local"]["path"] + ".img"):
    skip("volumes are not disk files on this machine")
s.run("photos", "yes | head -c 20000000 >/v/large; sync -f /v")
until("schedules are served", lambda: s.admin("GET", SCHEDULES)[0] == 200)
s.must("POST", SCHEDULES, {"apiVersion": "skerry.io/v1", "kind": "BackupSchedule", "metadata": {"name": "often"}, "spec": {"schedule": "@every 3s", "retention": {"count": 2}}})
backs_up()
suspend(True)
s.run("orders", "echo tuesday >/v/rows; sync -f /v")

print("a claim that is newer than the last backup is lost")
s.claim("cache", "16Mi")
start("cache", "echo any >/v/rows")
lose("cache")
suspend(False)
described = s.kubectl(*shlex.split(advice("`kubectl (.*?)`.*which the last backup does not have")[1]))
check("skerry.io/restore" not in status()["message"], "it advises no restore")
s.kubectl(*shlex.split(re.search("accept the loss: `kubectl (.*?)`", described)[1]))
backs_up()

print("one of several claims is lost")
suspend(True)
s.run("orders", "echo wednesday >/v/rows; sync -f /v")
lose("photos")
suspend(False)
skerry(*advice("run `skerry (.*?)`.*To return cache, orders to that backup too")[1].split())
check([s.run(name, "cat /v/rows") for name in ("orders", "photos")] == ["wednesday", "monday"], "the first advice restores only the lost one")
backs_up()
check("lacks its data" not in status().get("message", ""), "and is withdrawn")

print("a claim loses its PersistentVolume")
s.delete(PODS + "photos")
name = volume("photos")["metadata"]["name"]
s.must("DELETE", VOLUMES + name)
s.until("the claim is Lost", lambda: s.kubectl("patch", "pv", name, "-p", '{"metadata":{"finalizers":null}}', check=False) is None or s.must("GET", CLAIMS + "photos")["status"]["phase"] == "Lost")
backup = advice(r"Claim photos lacks its data.*skerry.io/restore=(\S+)")[1]
check(backup in status()["backups"], "the backup with its data stays")

print("the claim is created again with its size from before an expansion")
suspend(True)
s.delete(CLAIMS + "photos")
s.claim("photos", "16Mi")
s.patch(OFTEN, {"metadata": {"annotations": {"skerry.io/restore": backup}}})
advice("smaller than it was in the backup. It has no volume, so delete it")
start("photos", "true")
enlarge = advice("smaller than it was in the backup.*`kubectl (.*)`")[1]
check(s.run("orders", "cat /v/rows") == "wednesday", "no pod has been stopped for that")
s.kubectl(*shlex.split(enlarge))
s.until("the printed command lets the restore finish", lambda: status().get("handledRestore") == backup)
check(start("photos", "wc -c </v/large") == "20000000", "with all data")
done()
