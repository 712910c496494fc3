#!/usr/bin/env python3
"""Each multi-step operation of a server is killed at every file operation and run again. The cluster then has all its data and keys.

The keys and objects after each run have to equal those of an undisturbed run, on which a server is started.

    interrupted_test.py [--long] [OPERATION...]

--long adds the steps that change only temporary files, a full disk or an I/O error in place of the kill, and the operations that need
Raft's election or an etcd.
"""
import base64
import json
import os
import re
import shutil
import signal
import sqlite3
import subprocess
import sys
from contextlib import closing
from pathlib import Path

from lib import SKERRY, Server, check, done, poll, sh, temp_dir
from lib.interruptions import DISK_FULL, IO_ERROR, KILL, WRITES, file_digests, injecting, interrupted_runs, steps_in, tracing
from lib.processes import is_traced

LONG = "--long" in sys.argv
FAULTS = (KILL, DISK_FULL) if LONG else (KILL,)
MAP, SECRET = "/api/v1/namespaces/default/configmaps/", "/api/v1/namespaces/default/secrets/"
ETCD_URL = "http://127.0.0.1:2379"
# Databases are compared by their objects. The rest are caches, locks and temporary files.
NOT_COMPARED = r"\.twins/|\.tmp|\.db|^snapshots/|^restoring/|^version$|^last-known-time$|^member/|^node-token|^etcd-last$"

scratch = temp_dir()
server = Server()
data = server.dir + "/data"
state = data + "/server"
SETTINGS = [*server.own, "--config", "/dev/null"]
# These make a server exit with 1 early in its start, after the step that is tested.
EXIT_BEFORE_STORE = ["--encryption-provider-config", scratch + "/missing"]
EXIT_AFTER_STORE = ["--service-cidr", "10.77.0.0/16"]
EXIT_BEFORE_LISTENING = ["--bind-address", "10.98.7.99"]


def skerry(*arguments):
    return [SKERRY, *arguments, *SETTINGS]


def run(argv):
    return sh(*argv, check=False, timeout=300)


def keep(name):
    """Copies the data directory, and returns a function that puts the copy back."""
    copy = f"{scratch}/{name}"
    Path(state, "state.db-reserve").unlink(missing_ok=True)
    shutil.rmtree(copy, ignore_errors=True)
    sh("cp", "-a", data, copy)  # It keeps hard links.

    def put_back():
        erase()
        sh("cp", "-a", copy, data)
    return put_back


def erase():
    shutil.rmtree(data, ignore_errors=True)


def objects_in(path):
    """The current objects of a store or snapshot. A copy is read, because SQLite changes what it opens."""
    if not os.path.exists(path):
        return None
    for suffix in ("", "-wal", "-shm"):
        Path(scratch, "read.db" + suffix).unlink(missing_ok=True)
        if suffix != "-shm" and os.path.exists(path + suffix):
            shutil.copy(path + suffix, f"{scratch}/read.db{suffix}")
    with closing(sqlite3.connect(scratch + "/read.db")) as db:
        if not db.execute("SELECT 1 FROM sqlite_master WHERE name='log'").fetchone():
            return {}  # All of it is in a write-ahead log that is elsewhere.
        return dict(db.execute("SELECT key, value FROM log WHERE id IN (SELECT max(id) FROM log GROUP BY key) AND deleted=0"))


def keys_in(snapshot):
    with closing(sqlite3.connect(f"file:{snapshot}?immutable=1", uri=True)) as db:
        return dict(db.execute("SELECT name, content FROM file"))


def outcome():
    member = Path(state, "member/member.json")
    return {**file_digests(state, NOT_COMPARED), "objects": objects_in(state + "/state.db"), "replaced objects": objects_in(state + "/state.db-old"),
            "stage of the member": member.exists() and json.loads(member.read_text())["stage"]}


def difference(got, expected):
    return [name for name in sorted({*got, *expected}) if got.get(name) != expected.get(name)]


def is_same_cluster(*flags):
    """Starts a server on the data directory."""
    server.argv += flags
    server.start()
    del server.argv[len(server.argv) - len(flags):]
    found = [server.must("GET", MAP + "kept")["data"] == {"rows": "628"},
             server.must("GET", SECRET + "kept")["data"] == {"pin": "NDcxMQ=="},
             server.must("GET", "/api/v1/namespaces/kube-system")["metadata"]["uid"] == cluster_id,
             server.call("GET", "/api", token=account_token)[0] == 200,
             server.call("GET", "/api", cert=node_certificate)[0] == 200,
             Path(state, "site/key").read_text() == "key of the site\n",
             server.admin("GET", MAP + "later")[0] == 404]
    server.stop()
    return all(found)


def is_wanted(step):
    """Steps that change only temporary files or caches are left to --long. Of the many CAs and certificates, it takes those of one."""
    paths = re.findall(re.escape(data) + r'[^">]*', step.arguments)[:1 if step.call in WRITES else None]
    if not all(re.search(r"\.tmp|/\.twins|-shm$|/restoring/files/|/spoiled/|/lock$", path) for path in paths):
        return True
    return LONG and not re.search(r"/(client|kubelet|request|serving|peer)-", paths[0])


def sweep(name, argv, reset, *, exit_code=0, under=data, result=outcome, after_fault=None, works=is_same_cluster, faults=FAULTS):
    """Interrupts `argv` at each step below `under` and runs it again.

    `after_fault(before, expected)` examines the interrupted state and returns what is wrong with it.
    """
    reset()
    before = result()
    undisturbed = run(argv)
    expected = result()
    check(undisturbed.returncode == exit_code and expected != before and works(), f"{name}: works undisturbed {'' if undisturbed.returncode == exit_code else undisturbed.stderr}")
    problems, hits = [], 0
    for interrupted in interrupted_runs(argv, reset, under, faults, exit_code=exit_code, wanted=is_wanted):
        hits += interrupted.was_hit
        if interrupted.returncode == 0 and (wrong := difference(result(), expected)):
            problems.append(f"{interrupted}: it reports success, but these differ: {wrong}")
        if after_fault and (wrong := after_fault(before, expected)):
            problems.append(f"{interrupted}: {wrong}")
        if result() == expected and exit_code == 0:
            continue  # Only its report was lost. To run it again would be a second operation.
        again = run(argv)
        if again.returncode != exit_code:
            problems.append(f"{interrupted}: the second run fails: {again.stderr[-300:]}")
        elif wrong := difference(result(), expected):
            problems.append(f"{interrupted}: after the second run these differ: {wrong}")
    check(not problems, "\n        ".join([f"{name}: each of {hits} interruptions leads to the same result", *problems[:5]]))


def start_on_interrupted_restore():
    """An `after_fault`: a server that starts instead of the second run finishes the restore, ignores it, or refuses to start."""
    seen = []

    def examine(before, expected):
        found = (outcome(), os.path.exists(state + "/restoring"))
        if found in seen or not os.path.exists(data):
            return None
        seen.append(found)
        put_back = keep("interrupted")
        said = run([*server.argv, *EXIT_BEFORE_STORE]).stderr
        now = outcome()
        put_back()
        if found[1] and now["objects"] is None and "restore of a snapshot is unfinished" not in said:
            return "the server would start as a new cluster: " + said[-300:]
        # The server removes the note of --cluster-reset-restore-path when it starts without that flag.
        if now != before and set(difference(now, expected)) - {"restored"}:
            return f"the server would start on a mixture: {difference(now, expected)}"
        return None
    return examine


def save():
    def snapshots():
        whole = [objects_in(str(path)) == objects_in(snapshot) and keys_in(path) == keys_in(snapshot) for path in Path(state).glob("snapshots/new-*.db")]
        return {"a snapshot exists": bool(whole), "all are whole": all(whole), "objects": objects_in(state + "/state.db")}
    sweep("snapshot save", skerry("snapshot", "save", "new"), original, result=snapshots,
          after_fault=lambda *_: not snapshots()["all are whole"] and "a partial snapshot is listed")


def restore_on_empty_disk():
    sweep("restore on an empty disk", skerry("snapshot", "restore", snapshot), erase, after_fault=start_on_interrupted_restore())


def restore_over_another_cluster():
    erase()
    server.argv.append("--secrets-encryption")
    server.start()
    server.argv.pop()
    server.kill()  # It leaves a write-ahead log.
    sweep("restore over another cluster", skerry("snapshot", "restore", snapshot), keep("another"), after_fault=start_on_interrupted_restore(),
          faults=(KILL, IO_ERROR) if LONG else FAULTS)


def as_member(*later):
    original()
    server.argv.append("--cluster-init")
    server.start()
    server.argv.pop()
    for name in later:
        server.must("POST", MAP, {"metadata": {"name": name}})
    server.stop()
    return keep("member")


def restore_of_member():
    sweep("cluster-reset-restore-path", [*server.argv, "--cluster-reset", "--cluster-reset-restore-path", snapshot], as_member("later"),
          after_fault=start_on_interrupted_restore())


def reset_of_member():
    def result():
        kept = {key: value for key, value in objects_in(state + "/state.db").items() if key.startswith("/registry/")}
        return {**outcome(), "objects": kept, "replaced objects": os.path.exists(state + "/state.db-old")}
    sweep("cluster-reset", [*server.argv, "--cluster-reset", *EXIT_AFTER_STORE], as_member(), exit_code=1, result=result, faults=(KILL,))


def moved():
    return {**outcome(), "replaced objects": None}


def move_to_raft():
    sweep("move to Raft", skerry("datastore", "move", "--to", "raft"), original, result=moved)


def move_from_raft():
    def result():
        found = moved()
        if found["objects"]:
            del found["objects"]["/skerry/epochs"]  # Each election adds an epoch with a random ID.
        return found
    sweep("move from Raft", skerry("datastore", "move", "--to", "sqlite"), as_member(), result=result, faults=(KILL,))


def with_etcd():
    tools = os.environ.get("TEST_TOOLS", "build/test-tools") + "/bin"
    etcd = subprocess.Popen([shutil.which("etcd", path=tools) or "etcd", "--data-dir", scratch + "/etcd", "--listen-client-urls", ETCD_URL,
                             "--advertise-client-urls", ETCD_URL], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def ask(method, **body):
        everything = {"key": "AA==", "range_end": "AA==", **body}
        return json.loads(sh("curl", "-s", "--noproxy", "*", "-d", json.dumps(everything), f"{ETCD_URL}/v3/kv/{method}", check=False).stdout or "{}")

    def result():
        keys = [base64.b64decode(entry["key"]) for entry in ask("range", keys_only=True).get("kvs", [])]
        status = run(skerry("datastore", "status"))
        return {**moved(), "keys in etcd": [key for key in keys if b"/registry/" in key], "serves": status.returncode == 0 and "closed:" not in status.stdout}

    def emptied(then):
        return lambda: (ask("deleterange"), then())

    try:
        check(poll(lambda: "header" in ask("range")), "etcd starts")
        move = skerry("datastore", "move", "--to", ETCD_URL)
        sweep("move to etcd", move, emptied(original), result=result, faults=(KILL,))
        sweep("move from etcd", skerry("datastore", "move", "--to", "sqlite"), emptied(lambda: (original(), sh(*move))), result=result, faults=(KILL,))
        sweep("restore into etcd", skerry("snapshot", "restore", snapshot, "--datastore-endpoint", ETCD_URL), emptied(erase), result=result, faults=(KILL,))
    finally:
        etcd.kill()
        etcd.wait()


def rotate_cas():
    original()
    keys = file_digests(state + "/tls", r"\.twins/")
    sh(*skerry("certificate", "rotate-ca"))
    plan = shutil.copy(state + "/tls/pending.json", scratch)
    pending = keep("pending")

    def prepared():
        copies = [file_digests(str(copy)) for copy in Path(state).glob("tls-before-*")]
        return {**file_digests(state + "/tls", NOT_COMPARED),
                "whole copies": copies and all({n: d.split()[1] for n, d in copy.items()} == {n: d.split()[1] for n, d in keys.items()} for copy in copies)}

    def has_new_ca():
        return is_same_cluster() and Path(state, "tls/server-ca.crt").read_text() == json.loads(Path(plan).read_text())["files"]["server-ca.crt"]
    # With a given plan, each run has the same new keys.
    sweep("rotate-ca", skerry("certificate", "rotate-ca", "--path", plan), original, result=prepared, works=has_new_ca)
    sweep("the start after rotate-ca", [*server.argv, *EXIT_BEFORE_STORE], pending, exit_code=1, under=state + "/tls", works=has_new_ca)


def change_shared_token():
    original()
    shutil.copy(state + "/token", state + "/server-token")

    def has_new_token():
        return [Path(state, name).read_text() for name in ("token", "server-token")] == ["new-token\n"] * 2 and is_same_cluster()
    sweep("a change of the token", [*server.argv, "--token", "new-token", *EXIT_BEFORE_LISTENING], keep("shared"), exit_code=1, under=state + "/token",
          result=lambda: file_digests(state, NOT_COMPARED + "|^tls/"), works=has_new_token, faults=(KILL,))


def rotate_encryption_key():
    """The running server rotates the key, so it is the server that is killed."""
    def rotate():
        return run(skerry("secrets-encrypt", "rotate-keys"))

    def is_finished():
        return "reencrypt_finished" in run(skerry("secrets-encrypt", "status")).stdout

    def rotate_under(strace):
        encrypted()
        server.start()
        poll(is_finished)
        tracer = subprocess.Popen([*strace, "-p", str(server.process.pid)])
        poll(lambda: is_traced(server.process.pid))
        rotate()
        poll(lambda: not server.alive() or is_finished())
        tracer.send_signal(signal.SIGINT)
        tracer.wait()
        was_killed = not server.alive()
        server.kill()
        return was_killed

    def uses_newest_key():
        newest = json.loads(Path(state, "encryption-config.json").read_text())["resources"][0]["providers"][0]["aesgcm"]["keys"][0]["name"]
        return not newest.startswith("skerry-1-") and newest.encode() in objects_in(state + "/state.db")["/registry/secrets/default/kept"]

    original()
    server.start()
    sh(*skerry("secrets-encrypt", "enable"))
    poll(is_finished)
    server.stop()
    encrypted = keep("encrypted")
    rotate_under(tracing(scratch + "/trace"))
    steps = filter(is_wanted, steps_in(Path(scratch, "trace").read_text(), state))
    problems, kills = [], 0
    for step in steps:
        kills += rotate_under(injecting(step))
        server.start()
        rotated = rotate().returncode == 0 and poll(is_finished)
        server.stop()
        if not (rotated and uses_newest_key() and is_same_cluster()):
            problems.append(str(step))
    check(kills > 0 and not problems, f"rotate-keys: after each of {kills} kills Secrets are readable and get the new key {problems}")


def upgrade_at(phase, new_version="exit 1", to="9.9.9"):
    """The record of an upgrade. Scripts stand in for the installed and the new executable."""
    original()
    Path(data, "upgrade").mkdir()
    for name, text in (("skerry", "exit 1"), ("skerry.next", new_version)):
        Path(data, name).write_text(f"#!/bin/sh\n{text}\n")
        Path(data, name).chmod(0o755)
    Path(data, "upgrade/record.json").write_text(json.dumps({"phase": phase, "from": build, "to": to, "executable": data + "/skerry",
                                                             "next": data + "/skerry.next", "timeoutMs": 60000, "soakMs": 1}))


def upgraded():
    record = Path(data, "upgrade/record.json")
    return {**outcome(), **file_digests(data, "/|^lock$"), "phase": record.exists() and json.loads(record.read_text())["phase"]}


def roll_back_upgrade():
    upgrade_at("Restoring")
    shutil.copytree(state, data + "/upgrade/saved/server", ignore=shutil.ignore_patterns("state.db*", ".twins", "snapshots"))
    shutil.copy(snapshot, data + "/upgrade/saved/state.db")
    for name in ("tls/service.key", "tls/client-ca.key", "token", "site/key"):
        Path(state, name).write_text("overwritten by the new version")
    with closing(sqlite3.connect(state + "/state.db")) as db, db:
        db.execute("DELETE FROM log WHERE key LIKE '%/kept'")
    failed = keep("failed")
    argv = [*server.argv, *EXIT_BEFORE_STORE]
    sweep("the rollback of an upgrade", argv, failed, exit_code=1, result=upgraded, faults=(KILL,))
    failed()
    shutil.copy(snapshot, state + "/state.db-old")
    pending = shutil.copytree(data + "/upgrade", scratch + "/pending-rollback")
    for _ in range(3):
        shutil.copytree(pending, data + "/upgrade", dirs_exist_ok=True)
        run(argv)
    check([path.name for path in Path(state).glob("state.db-old.?")] == ["state.db-old.1"], "repeated rollbacks keep one store, and that of a restore")
    if not LONG:
        return
    # After an error the rollback may be given up, but only if it has changed nothing.
    failed()
    shutil.rmtree(data + "/upgrade")
    run(argv)  # Any start repairs damaged keys from their twins.
    before = outcome()
    failed()
    run(argv)
    expected = outcome()
    mixed = [str(interrupted) for interrupted in interrupted_runs(argv, failed, data, (DISK_FULL,), exit_code=1, wanted=is_wanted)
             if run(argv) and outcome() not in (before, expected)]
    check(not mixed, f"the rollback of an upgrade: a full disk leaves no mixture {mixed[:5]}")


def install_upgrade():
    argv = [*server.argv, *EXIT_BEFORE_STORE]
    upgrade_at("Keeping", "exit 1 # the new version", to=build.split()[0].removesuffix("-dirty"))
    sweep("the installation of an upgrade", argv, keep("passed"), exit_code=1, result=upgraded, faults=(KILL,),
          works=lambda: "the new version" in Path(data, "skerry").read_text() and Path(data, "skerry.previous").exists() and is_same_cluster())
    upgrade_at("Keeping")
    Path(data, "skerry.next").unlink()
    run(argv)
    check(upgraded()["phase"] == "Returned", "an upgrade whose executable is gone is not reported as done")


def failing_upgrade():
    upgrade_at("Staged", f"echo lost >{state}/tls/service.key; exit 1")
    sweep("an upgrade that fails", [*server.argv, *EXIT_BEFORE_STORE], keep("staged"), exit_code=1, under=data + "/upgrade",
          result=lambda: {**upgraded(), "replaced objects": None}, faults=(KILL,))


OPERATIONS = [save, restore_on_empty_disk, restore_over_another_cluster, restore_of_member, move_to_raft, rotate_cas, change_shared_token,
              rotate_encryption_key, roll_back_upgrade, install_upgrade]
LONG_OPERATIONS = [reset_of_member, move_from_raft, with_etcd, failing_upgrade]

account_token = server.account_token()
node_certificate = server.join("till")[2]
cluster_id = server.must("GET", "/api/v1/namespaces/kube-system")["metadata"]["uid"]
server.must("POST", MAP, {"metadata": {"name": "kept"}, "data": {"rows": "628"}})
server.must("POST", SECRET, {"metadata": {"name": "kept"}, "stringData": {"pin": "4711"}})
server.stop()
Path(state, "site").mkdir(exist_ok=True)
Path(state, "site/key").touch(0o600)
Path(state, "site/key").write_text("key of the site\n")
build = Path(state, "version").read_text().strip()
saved = re.match(r"saved (\S+)", sh(*skerry("snapshot", "save")).stdout)[1]
snapshot = shutil.move(f"{state}/snapshots/{saved}.db", scratch)
original = keep("original")

chosen = [word for word in sys.argv[1:] if word != "--long"]
for operation in OPERATIONS + LONG_OPERATIONS:
    if operation.__name__ in chosen or (not chosen and (LONG or operation in OPERATIONS)):
        operation()
done()
