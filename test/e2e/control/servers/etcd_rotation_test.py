#!/usr/bin/env python3
"""A server on an external etcd was stopped while the other one changed the cluster's keys, token or CAs."""
import shutil
from pathlib import Path

from etcds import SECRETS, Etcd
from lib import Lan, check, done

lan, etcd = Lan(), Etcd()
flags = ["--datastore-endpoint", etcd.url]
a, b = lan.machine(), lan.machine()
a.run("server", *flags, "--secrets-encryption")
a.must("POST", SECRETS, {"metadata": {"name": "s"}, "stringData": {"k": "v"}})
b.run("server", *flags, "--token", a.skerry("token", "server").stdout.strip())
b.stop()


def stored(key):
    return etcd.everything().get(b"/skerry/" + key)


def rotate_keys():
    before = stored(b"data/registry/secrets/default/s")
    lan.until("the keys are rotated", lambda: a.skerry("secrets-encrypt", "rotate-keys").returncode == 0)
    lan.until("the Secret is encrypted anew", lambda: stored(b"data/registry/secrets/default/s") != before)


def restart_and_share(*more):
    a.stop()
    before = stored(b"keys")
    a.argv += more
    a.start()
    lan.until("the server shares its keys", lambda: stored(b"keys") != before)


def file_of(server, name):
    return Path(server.data, "server", name).read_text()


check(b.skerry("snapshot", "save", "old").returncode == 0, "the stopped server saves a snapshot")
rotate_keys()
a.stop()
keys = file_of(a, "encryption-config.json")
lan.until("it restores that after a rotation", lambda: b.skerry("snapshot", "restore", "old").returncode == 0)
b.start()
check(file_of(b, "encryption-config.json") == keys and b.ask("GET", SECRETS + "/s")[0] == 200, "the restore keeps the cluster's newest key")
b.stop()

a.start()
rotate_keys()
TOKENS = ["--token", "the-new-server-token", "--agent-token", "the-new-agent-token"]
restart_and_share(*TOKENS)
b.argv += TOKENS
b.start()
check(b.ask("GET", SECRETS + "/s")[0] == 200, "with a new token, it loads the new key")

old = shutil.copytree(b.data + "/server/tls", b.dir + "/old") + "/client-admin"
for more, code in ([], 200), (["--finish"], 401):
    b.stop()
    check(a.skerry("certificate", "rotate-ca", *more).returncode == 0, f"rotate-ca {more} runs on the other server alone")
    restart_and_share()
    b.start()
    check(file_of(b, "tls/client-ca.crt") == file_of(a, "tls/client-ca.crt"), "it loads the new CAs")
    check(b.call("GET", SECRETS + "/s", cert=(old + ".crt", old + ".key"))[0] == code, f"and answers an old certificate with {code}")

b.stop()
old = shutil.copytree(b.data + "/server/tls", b.dir + "/older") + "/client-admin"
for more in [], ["--finish"]:
    a.skerry("certificate", "rotate-ca", *more).check_returncode()
    restart_and_share()
    if not more:
        a.skerry("snapshot", "save", "rotated").check_returncode()
a.stop()
snapshot = str(next(Path(a.data, "server/snapshots").glob("rotated*")))
lan.until("it restores a snapshot from the middle of a rotation that it has missed", lambda: b.skerry("snapshot", "restore", snapshot).returncode == 0)
b.start()
check(b.call("GET", SECRETS + "/s", cert=(old + ".crt", old + ".key"))[0] == 401, "the rotation stays finished")
done()
