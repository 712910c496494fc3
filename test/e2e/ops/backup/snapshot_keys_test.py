#!/usr/bin/env python3
"""A snapshot holds all keys of its cluster, a restore brings back those that are missing, and a server never generates one in their place."""
import shutil
import sqlite3
from contextlib import closing
from pathlib import Path

from lib import SKERRY, Server, check, done, poll, sh, temp_dir
from lib.faults import unreadable

SECRETS = "/api/v1/namespaces/default/secrets"
server = Server("--secrets-encryption")
state = Path(server.dir, "data/server")
scratch = temp_dir()


def skerry(*arguments):
    return sh(SKERRY, *arguments, *server.own, "--config", "/dev/null", check=False)


def save(name):
    skerry("snapshot", "save", name)
    (path,) = state.glob(f"snapshots/{name}-*.db")
    return shutil.move(path, scratch)


def restore(snapshot, *flags):
    return skerry("snapshot", "restore", snapshot, "--token", token, *flags)


token, account = server.join_token(), server.account_token()
server.must("POST", SECRETS, {"metadata": {"name": "pin"}, "stringData": {"pin": "4711"}})
(state / "site").mkdir(exist_ok=True)
(state / "site/key").write_text("key of the site\n")
first = save("first")
skerry("secrets-encrypt", "rotate-keys")
check(poll(lambda: "reencrypt_finished" in skerry("secrets-encrypt", "status").stdout), "Secrets get a second key")
second = save("second")
skerry("certificate", "rotate-ca")
server.stop()
server.start()
server.stop()
rotated_ca = (state / "tls/server-ca.crt").read_text()
third = save("third")

keys = {path: path.read_text() for path in (state / "tls/service.key", state / "tls/server-ca.key", state / "token")}
(state / "tls/service.key").unlink()
(state / "token").unlink()
(state / "tls/server-ca.key").write_text("")
server.start()
server.stop()
check(all(path.read_text() == text for path, text in keys.items()), "a missing key, a missing token and an emptied key are restored from their twins")

for name in ("tls/service.key", "tls/.twins/service.key"):
    (state / name).write_bytes(bytes(100))
check("tls/service.key" in sh(*server.argv, check=False, timeout=120).stderr, "a server names a key that is zeroed, like its twin")
(state / "token").unlink()
check(sh("env", "-C", scratch, SKERRY, "snapshot", "restore", Path(third).name, *server.own, "--config", "/dev/null", check=False).returncode == 0,
      "a restore finds a file in the current directory, and the token in its twin")
check(all(path.read_text() == text for path, text in keys.items()), "it replaces the zeroed key")
server.start()
server.stop()

(state / "tls/.twins/service.key").unlink()
(state / "tls/service.key").unlink()
(state / "site/key").unlink()
refused = sh(*server.argv, check=False, timeout=120)
check("tls/service.key was lost" in refused.stderr and not (state / "tls/service.key").exists(), "a server does not replace a lost key with a new one")
check("tls/service.key is missing" in skerry("snapshot", "save").stderr, "no snapshot is saved without it")
check(restore(second).returncode == 0 and (state / "site/key").read_text() == "key of the site\n", "a restore brings back the lost keys")
check((state / "tls/server-ca.crt").read_text() == rotated_ca, "it keeps the server's newer CA")
server.start()
check(server.call("GET", "/api", token=account)[0] == 200, "tokens of service accounts are accepted")
server.stop()

traced = sh("strace", "-P", second, "-e", "trace=%%stat", "-e", "inject=%%stat:error=EIO:when=1",
            SKERRY, "snapshot", "restore", second, "--token", token, *server.own, "--config", "/dev/null", check=False)
check("INJECTED" in traced.stderr and traced.returncode == 0, "one I/O error does not make a file absent")
with unreadable(state / "snapshots"):
    check(f"{state}/snapshots" in restore("latest").stderr, "no snapshot counts as the latest while their directory is unreadable")
encryption_keys = state / "encryption-config.json"
with unreadable(encryption_keys):
    check("delete that file" in restore(first).stderr and encryption_keys.is_symlink(), "a restore does not replace unreadable encryption keys")
    encryption_keys.unlink()
    check(restore(second).returncode == 0 and encryption_keys.is_file(), "without that file, it takes the snapshot's")
with unreadable(state / "tls"):
    check(f"rename {state}/tls" in restore(second).stderr, "it stops at an unreadable directory of certificates")
with unreadable(state / "tls/cluster-id"):
    check(f"rename {state}/tls" in restore(second).stderr, "and at an unreadable cluster ID")
check((state / "tls/server-ca.crt").read_text() == rotated_ca, "the newer CA stays")
(state / "tls").rename(state / "tls-unreadable")
check(restore(second).returncode == 0 and (state / "tls/server-ca.crt").read_text() != rotated_ca, "after the rename, it takes the snapshot's keys")

shutil.rmtree(state)
check(restore(first).returncode == 0 and restore(second).returncode == 0, "a snapshot is restored over an older one")
server.start()
check(server.must("GET", SECRETS + "/pin")["data"] == {"pin": "NDcxMQ=="}, "it brings the encryption key that the server lacks")
server.stop()
check(restore(third).returncode == 0 and (state / "tls/server-ca.crt").read_text() == rotated_ca, "a snapshot with newer CAs replaces the server's")

with closing(sqlite3.connect(third)) as db, db:
    db.execute("UPDATE file SET content=CAST('another' AS BLOB) WHERE name='tls/cluster-id'")
check("checksum of tls/cluster-id" in restore(third).stderr and not (state / "restoring").exists(), "a snapshot with a corrupt file is refused")

shutil.rmtree(state)
check(restore(first, "--new-identity").returncode == 0 and not (state / "site/key").exists(), "a new cluster does not get the site's key for its hub")

(state / "server-token").write_text("of-the-old-cluster\n")
server.start()
server.stop()
check((state / ".twins/server-token").exists() and restore(first, "--new-identity").returncode == 0, "a server with a token for servers gets a new identity")
server.start()
check(not (state / "server-token").exists(), "the old token does not return from its twin")
done()
