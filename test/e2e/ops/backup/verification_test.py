#!/usr/bin/env python3
"""A schedule that stores backups in a directory: damage, retention, claims that are left out, and hooks."""
import json
import os
import subprocess
from pathlib import Path

from e2e.storage.volumes.disks import CLAIMS, PODS, VOLUMES, Machine, comes, of_claim, until
from lib import MERGE, SKERRY, check, done, sh, temp_dir

SCHEDULES = "/apis/skerry.io/v1/namespaces/default/backupschedules"
NIGHTLY = SCHEDULES + "/nightly"
RBAC = "/apis/rbac.authorization.k8s.io/v1/namespaces/default/"
repository = Path(temp_dir())
FLAGS = ["--backup-dir", str(repository), "--s3-passphrase", "sesame"]
s = Machine(*FLAGS)


def backup(*words):
    ended = sh(SKERRY, "backup", *words, "--config", "/dev/null", *s.own, "--kubeconfig", s.kubeconfig, *FLAGS, check=False, timeout=300)
    print("       ", (ended.stdout + ended.stderr).strip()[:600])
    return ("" if ended.returncode == 0 else "FAILED ") + ended.stdout + ended.stderr


def status():
    return s.must("GET", NIGHTLY).get("status", {})


def health():
    return sh(SKERRY, "status", "-o", "json", "--timeout", "30s", *s.own, check=False).stdout


def next_backup(**spec):
    """Makes one backup due, and returns the status after it."""
    before = status().get("backups", [])[:1]
    generation = s.must("GET", NIGHTLY)["metadata"]["generation"]
    s.patch(NIGHTLY, {"spec": {"suspend": True, **spec}})
    until("it is suspended", lambda: (now := status()).get("state") == "Suspended" and now["observedGeneration"] > generation)
    s.patch(NIGHTLY + "/status", {"status": {"lastScheduleTime": "2020-01-01T00:00:00Z"}})
    s.patch(NIGHTLY, {"spec": {"suspend": False}})
    return until("a backup is made", lambda: (now := status())["state"] == "Scheduled" and now["backups"][:1] != before and now)


def flip(path):
    data = bytearray(path.read_bytes())
    data[len(data) // 2] ^= 1
    path.write_bytes(data)


def flip_large_packs():
    for pack in repository.rglob("*.pack"):
        if pack.stat().st_size > 1 << 20:
            flip(pack)


def hook(phase, script, **fields):
    fields["command"] = json.dumps(["sh", "-c", script])
    s.patch(PODS + "db", {"metadata": {"annotations": {f"{phase}.hook.backup.velero.io/{key.replace('_', '-')}": value for key, value in fields.items()}}})


def hooks_run():
    return s.kubectl("exec", "db", "--", "sh", "-c", "touch /v/hooks; cat /v/hooks; rm /v/hooks").split()


s.claim("db", "32Mi")
s.pod("db", of_claim("db"))
table = s.run("db", "head -c 2000000 /dev/urandom >/v/table; sha256sum /v/table")
hook("pre", "echo pre >>/v/hooks")
hook("post", "echo post >>/v/hooks")
until("schedules are served", lambda: s.admin("GET", SCHEDULES)[0] == 200)
s.must("POST", SCHEDULES, {"apiVersion": "skerry.io/v1", "kind": "BackupSchedule", "metadata": {"name": "nightly"},
                           "spec": {"schedule": "@every 24h", "retention": {"count": 2}}})
first = next_backup()["lastVerifiedBackup"]
comes("a schedule reports hooks that nobody has turned on", lambda: s.told("nightly", "BackupWarning", "spec.runHooks"))
check(not hooks_run(), "and does not run them")

token = s.account_token()
s.must("POST", RBAC + "roles", {"metadata": {"name": "planner"}, "rules": [{"apiGroups": ["skerry.io"], "resources": ["backupschedules"], "verbs": ["*"]}]})
s.must("POST", RBAC + "rolebindings", {"metadata": {"name": "planner"}, "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "Role", "name": "planner"},
                                       "subjects": [{"kind": "ServiceAccount", "name": "default", "namespace": "default"}]})
until("the role applies", lambda: s.call("GET", NIGHTLY, token=token)[0] == 200)
code, answer = s.call("PATCH", NIGHTLY, {"spec": {"runHooks": True}}, token=token, headers=MERGE)
check(code == 403 and "pods/exec" in answer["message"], "a user who may not exec cannot turn them on")
next_backup(runHooks=True)
check(hooks_run() == ["pre", "post"], "an administrator can")

flip_large_packs()
after = next_backup()
newest, spoiled = after["backups"]
check(after["lastVerifiedBackup"] == newest and after["damagedBackups"] == [spoiled], "the schedule finds a flipped bit, and makes another backup at once")
check("failed verification" in after["message"] and "BackupDamaged" in health(), "the damage is reported")
said = backup("verify")
check("FAILED" in said and f"{newest}: intact" in said and f"{spoiled}: cannot be restored" in said and f"{first}:" not in said, "the command agrees")
check("FAILED" not in backup("restore", newest, "-n", "copy"), "the new backup is restored")
comes("with its data", lambda: table in s.kubectl("-n", "copy", "exec", "db", "--", "sha256sum", "/v/table"))
check(s.kubectl("-n", "copy", "exec", "db", "--", "cat", "/v/hooks").split()[-1] == "pre", "as it was between the hooks")

after = next_backup(verifyInterval="24h", retention={"count": 1})
check(after["backups"][1:] == [newest] and not list(repository.rglob("*.damaged")), "retention keeps the last verified backup, and removes the damaged data")
flip(next(repository.rglob(after["backups"][0] + ".tar.sealed")))
check("FAILED" in backup("verify", after["backups"][0]), "the command finds a damaged index")
after = next_backup()
check(after["backups"] == [after["lastVerifiedBackup"]] and "message" not in after, "which makes the schedule verify ahead of time")

waiting = next_backup()["backups"]
sh("mount", "-t", "tmpfs", "-o", "nr_inodes=1", "full", f"{repository}/.unfinished")
s.patch(NIGHTLY + "/status", {"status": {"lastScheduleTime": "2020-01-01T00:00:00Z"}})
s.patch(NIGHTLY, {"spec": {"verifyInterval": "48h"}})
comes("a full repository is verified and pruned", lambda: len(waiting) == 2 and status()["backups"] == waiting[:1])
sh("umount", "--lazy", f"{repository}/.unfinished")
until("the retry succeeds", lambda: status()["state"] == "Scheduled")

expired = str(next(repository.rglob(status()["backups"][-1] + ".tar.sealed")))
sh("mount", "--bind", expired, expired)
check("busy" in next_backup(verifyInterval=None)["pruneError"] and "BackupNotPruned" in health(), "a backup that cannot be deleted is reported")
sh("umount", expired)
check("pruneError" not in next_backup() and not os.path.exists(expired), "until the next backup has deleted it")
expired = str(next(repository.rglob(status()["backups"][-1] + ".sizes")))
sh("mount", "--bind", expired, expired)
check(all("busy" in next_backup()["pruneError"] for _ in range(2)), "so is one that is partly deleted, for as long as it is")
s.patch(NIGHTLY + "/status", {"status": {"backupCount": status()["backupCount"] + 1}})
next_backup()
comes("that does not hide the loss of a backup which the status only counts", lambda: s.told("nightly", "BackupWarning", "1 older"))
sh("umount", expired)
own = next(repository.rglob(status()["backups"][0] + ".tar.sealed"))
foreign = own.with_name(own.name.replace("default_", "other_"))
foreign.touch()
s.patch(NIGHTLY + "/status", {"status": {"partlyDeletedBackups": [*status()["partlyDeletedBackups"], foreign.name.removesuffix(".tar.sealed")]}})
check("pruneError" not in next_backup() and not os.path.exists(expired), "and its deletion is completed")
check(foreign.exists(), "but not that of another namespace's backup that the status names")
foreign.unlink()

expired = next(repository.rglob(status()["backups"][-1] + ".sizes"))
killer = subprocess.Popen(["strace", "-f", "-o", "/dev/null", "-e", "inject=?unlink,unlinkat:signal=KILL", "-P", expired, "-P", expired.name,
                           "-p", str(s.process.pid)], stderr=subprocess.PIPE)
killer.stderr.readline()
s.patch(NIGHTLY + "/status", {"status": {"lastScheduleTime": "2020-01-01T00:00:00Z"}})
s.patch(NIGHTLY, {"spec": {"verifyInterval": "1s"}})
comes("the server is killed while it prunes", lambda: not s.alive() and expired.exists())
killer.communicate()
s.start()
until("schedules are served again", lambda: s.admin("GET", NIGHTLY)[0] == 200)
check("missingBackups" not in next_backup(verifyInterval=None) and not expired.exists(), "the next backup completes that")
check(not s.told("nightly", "BackupWarning", expired.stem), "and the backup is not reported as lost")

packs = list(repository.rglob("*.pack"))
for pack in packs:
    pack.symlink_to(pack.rename(f"{s.dir}/{pack.name}"))  # Skerry does not follow it.
after = next_backup(verifyInterval=None, retention={"count": 9})
comes("a backup that cannot be read is reported", lambda: s.told("nightly", "BackupWarning", "Too many levels"))
check(set(after["damagedBackups"]) == set(after["backups"][1:]), f"and counts as damaged: {after}")
for pack in packs:
    os.replace(pack.readlink(), pack)
check("damagedBackups" not in next_backup(), "until it can be read again")

s.must("POST", VOLUMES[:-1], {"metadata": {"name": "disk"}, "spec": {"storageClassName": "manual", "capacity": {"storage": "1Mi"},
                                                                     "accessModes": ["ReadWriteOnce"], "hostPath": {"path": temp_dir()}}})
s.claim("archive", "1Mi", storageClassName="manual")
until("it is bound", lambda: "Bound" in s.kubectl("get", "pvc", "archive"))
after = next_backup()
check(after["claimsLeftOut"] == ["archive"] and "claim archive is left out" in after["message"], "the schedule names a claim that it leaves out")
said = health()
check("BackupIncomplete" in said, "and so does skerry status")
s.kubectl(*said.split("to accept that, run `kubectl")[1].split("`")[0].split())
check("BackupIncomplete" not in health(), "until its remedy is run")
file = s.dir + "/shop.tar.gz"
for words in ("create", "default", file), ("list", file), ("verify", file), ("restore", file, "-n", "partial"):
    said = backup(*words)
    check("FAILED" not in said and "claim archive is left out" in said and "claim db" not in said, f"`backup {words[0]}` names it")
flip(Path(file))
check("FAILED" in backup("verify", file), "a damaged file fails verification")

hooks_run()
hook("pre", "echo no   lock >&2; exit 3")
said = backup("create", "default")
check("FAILED" in said and "no lock" in said and hooks_run() == ["post"], "a failed pre hook fails the backup, and the post hook still runs")
check("FAILED" not in backup("create", "default", "--hooks=false") and not hooks_run(), "--hooks=false skips both")
hook("pre", "sleep 100", timeout="200ms", on_error="Continue")
said = backup("create", "default")
check("FAILED" not in said and "did not finish" in said, "a hook that may fail is only a warning")

os.rename(repository, away := f"{repository}.away")
check("FAILED" in backup("create", "default") and not repository.exists(), "a missing directory is not created")
os.rename(away, repository)
sh("mount", "-t", "overlay", "-o", f"lowerdir=/etc,upperdir={temp_dir()},workdir={temp_dir()}", "overlay", "/etc")
Path("/etc/fstab").write_text(f"{repository} {repository} none bind,nofail 0 0\n")
check("FAILED" in (said := backup("list")) and "not mounted" in said, "a mount point without its disk is not taken for the repository")
sh(*said.split("`")[1].split())
check("FAILED" not in backup("list"), "until it is mounted")
sh("umount", "--lazy", "/etc", str(repository))

s.delete(PODS + "db")
s.patch(CLAIMS + "db/status", {"status": {"conditions": [{"type": "FileSystemFailed", "status": "True", "reason": "MountFailed"}]}})
newest = next_backup()["backups"][0]
comes("a past mount failure stops no backup", lambda: not s.must("GET", CLAIMS + "db")["status"].get("conditions"))

index = next(repository.rglob(newest + ".tar.sealed"))
for is_damaged in True, False:
    flip(index)
    backup("verify", newest)
    comes(f"the schedule shows what the command has found: {is_damaged}", lambda wanted=is_damaged: (newest in status().get("damagedBackups", [])) == wanted)

s.pod("logger", {"hostPath": {"path": (logs := temp_dir())}})
check("hostPath" + logs in next_backup()["claimsLeftOut"] and "volume hostPath" + logs in (said := health()), "a pod's hostPath is named as left out")
s.kubectl(*said.split("to accept that, run `kubectl")[1].split("`")[0].split())
check("BackupIncomplete" not in health(), "until that is accepted")

NIGHTLY = NIGHTLY.replace("default", "copy")
chosen = next_backup(runHooks=False, retention={"count": 9})["backups"][0]
next_backup()
s.kubectl("-n", "copy", "create", "configmap", "held")
s.patch("/api/v1/namespaces/copy/configmaps/held", {"metadata": {"finalizers": ["example.com/held"]}})
s.kubectl("-n", "copy", "delete", "pod", "db", "--now")
s.kubectl("delete", "namespace", "copy", "--wait=false")
check("namespace copy is being deleted" in backup("restore", chosen), "a namespace that is being deleted is not restored")
s.patch("/api/v1/namespaces/copy/configmaps/held", {"metadata": {"finalizers": None}})
until("it is gone", lambda: s.gone("/api/v1/namespaces/copy"))
backup("restore", chosen)
comes("a schedule accepts the older backup that it was restored with", lambda: status().get("state") == "Scheduled")
for index in list(repository.rglob("copy_*.tar.sealed")):
    index.unlink()
check(f"{chosen}: is gone" in backup("verify"), "the command reports backups that have vanished")
comes("and so does the schedule", lambda: "has no backups left" in health())
oldest = next_backup(verifyInterval="24h")["backups"][0]
for position in 0, 1:  # The newest backup, and the verified one before it.
    name = next_backup()["backups"][position]
    next(repository.rglob(name + ".tar.sealed")).unlink()
    s.patch(NIGHTLY, {"spec": {"staleAfter": "1s"}})
    comes("an idle schedule notices that its newest or verified backup is gone", lambda name=name: status().get("lostBackup") == name)
    check(status()["conditions"][0]["status"] == "False" and "BackupMissing" in health(), "it is neither ready nor healthy")
    after = next_backup(staleAfter="1h")
    check(after["lastVerifiedBackup"] == after["backups"][0] and after["conditions"][0]["status"] == "True", "until a new one is verified")
    check(after["backups"][0].split("_")[2] > name.split("_")[2], f"it has a higher number than {name}, which may return")
next(repository.rglob(oldest + ".tar.sealed")).unlink()
check(oldest in next_backup()["missingBackups"] and "BackupMissing" not in health(), "an older one is only listed")
index = next(repository.rglob(status()["backups"][0] + ".tar.sealed"))
content = index.read_bytes()
index.unlink()
s.patch(NIGHTLY, {"spec": {"staleAfter": "1s"}})
comes("the newest backup is away", lambda: "lostBackup" in status())
index.write_bytes(content)
comes("the schedule is ready when it returns", lambda: "lostBackup" not in status() and status()["conditions"][0]["status"] == "True")
s.patch(NIGHTLY, {"spec": {"staleAfter": "1h"}})


def install():
    s.kubectl("create", "namespace", "blank")
    s.must("POST", os.path.dirname(NIGHTLY), {"apiVersion": "skerry.io/v1", "kind": "BackupSchedule", "metadata": {"name": "nightly"}, "spec": {"schedule": "@every 24h"}})


NIGHTLY = NIGHTLY.replace("copy", "blank")
install()
next_backup()
spoiled, intact = next_backup()["backups"][:2]
flip(next(repository.rglob(spoiled + ".tar.sealed")))
backup("verify", spoiled)
s.kubectl("delete", "namespace", "blank")
install()
until("a decision is needed", lambda: status().get("state") == "RestoreRequired")
s.kubectl("-n", "blank", "annotate", "backupschedule", "nightly", status()["message"].split()[3])
comes("a new installation is offered the newest intact backup", lambda: status().get("restoredFrom") == intact)

FILL = ("mount", "-t", "tmpfs", "-o", "nr_inodes=1", "full", f"{repository}/.unfinished")
for repository_has_noted in False, True:
    oldest, chosen, rejected = (next_backup(verifyInterval="24h", retention={"count": 1})["backups"][0] for _ in range(3))
    if not repository_has_noted:
        sh(*FILL)
    s.kubectl("-n", "blank", "annotate", "--overwrite", "backupschedule", "nightly", "skerry.io/restore=" + chosen)
    until("a user returns to an older backup", lambda name=chosen: status().get("restoredFrom") == name and status()["state"] == "Scheduled")
    check(oldest in status()["backups"], "the expired backups wait for a verification")
    if repository_has_noted:
        sh(*FILL)
        s.patch(NIGHTLY + "/status", {"status": {"restoredFrom": None}})
    s.patch(NIGHTLY + "/status", {"status": {"lastScheduleTime": "2020-01-01T00:00:00Z"}})
    s.patch(NIGHTLY, {"spec": {"verifyInterval": "48h"}})
    until("the full repository is pruned", lambda name=oldest: name not in status()["backups"])
    check({chosen, rejected} <= set(status()["backups"]), f"except for the backup that has the last state: {status()['backups']}")
    sh("umount", "--lazy", f"{repository}/.unfinished")
    until("the retry succeeds", lambda: status()["state"] == "Scheduled")
done()
