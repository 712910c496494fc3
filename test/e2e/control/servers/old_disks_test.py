#!/usr/bin/env python3
"""Servers start from old or damaged disks. No committed write is destroyed, and the remedies in their messages work."""
import os
import re
import shutil
from pathlib import Path

from lib import Lan, check, done, sh
from lib.replacing import MAPS
from lib.rollback import accept_older_state, show_to_node

SECRETS, PIN = "/api/v1/namespaces/default/secrets", "c2VjcmV0IHBpbiA0NzEx"
lan = Lan()
servers = lan.servers(3)
till = lan.machine("till").run("agent", "--server", servers[0].url, "--token", servers[0].join_token())
lan.until("the agent is ready", lambda: all(server.is_ready(till) for server in servers))


def take_image(server):
    """Of a stopped server. Returns a function that puts the image back."""
    image = server.dir + "/image"
    shutil.rmtree(image, ignore_errors=True)
    sh("cp", "-a", server.data, image)

    def put_back():
        shutil.rmtree(server.data)
        os.rename(image, server.data)
    return put_back


def has(server, name, what):
    lan.until(what, lambda: server.ask("GET", f"{MAPS}/{name}")[0] == 200)


def term(server):
    return int(re.findall(r"^skerry_member_term (\d+)", server.must("GET", "/metrics"), re.M)[0])


def exits(server, message):
    lan.until(f"{server} exits: {message}", lambda: not server.alive() and message in server.tail(900))


def refuses(server, message, *flags):
    exits(server.run("server", *flags, wait=False), message)


def rejoin(server, other):
    os.rename(server.data + "/server", f"{server.dir}/server-{len(os.listdir(server.dir))}")
    server.run("server", *other.joining())


def stores_with_plaintext(server):
    paths = [*Path(server.data).glob("server/state.db*"), *Path(server.data).glob("server/member/raft-old*/*")]
    return [path for path in paths if PIN.encode() in path.read_bytes()]


def restore(server, snapshot):
    result = server.skerry("snapshot", "restore", snapshot)
    check(result.returncode == 0, f"{os.path.basename(snapshot)} is restored {result.stderr}")
    server.run("server")


a = lan.leader()
b, c = (server for server in servers if server is not a)
b.kill()
revert = take_image(b)
b.start()
check(b.write("forgotten"), "a follower acknowledges a write")
b.kill()
revert()
os.remove(b.data + "/server/member/member.json")
b.run("server", wait=False)
has(b, "forgotten", "it catches up after it starts from an older image, which also lacks member.json")

for remedy in ("rejoin", "reset"):
    for server in servers:
        server.kill()
    revert = take_image(b)
    a.run("server", wait=False)
    b.start()
    check(a.write("unique-" + remedy), "two servers commit a write")
    show_to_node(a, "seen-" + remedy, till)
    b.kill()
    lost_term = term(a)
    a.kill()
    revert()
    b.start(wait=False)
    c.start()
    # With a longer log in no earlier term, the two are not outvoted when the first returns.
    while term(c) < lost_term:
        leader = lan.leader([b, c])
        leader.kill()
        leader.start()
    check(all(c.write(f"other-{remedy}-{i}") for i in range(10)), "one of them forgets it, and continues with the third")
    if remedy == "rejoin":
        accept_older_state(lan, c, till)
    refuses(a, "it has committed writes that the leader lacks")
    if remedy == "rejoin":
        rejoin(a, c)
        lan.wait_voters(a, 3)
        has(a, "other-rejoin-9", "it joins the others again")

a.run("server", "--cluster-reset")
has(a, "unique-reset", "after --cluster-reset it still has the write")
for server in (b, c):
    exits(server, "It keeps its data")
show_to_node(a, "after-reset", till)
till.kill()
a.must("POST", SECRETS, {"metadata": {"name": "pin"}, "data": {"pin": PIN}})
check(a.skerry("snapshot", "save", "early").returncode == 0 and a.write("late"), "a write follows a snapshot")

a.kill()
restore(a, "early")
a.kill()
restore(a, "early")
check(a.ask("GET", MAPS + "/late")[0] == 404, "two restores discard it")
shutil.copy(next(Path(a.data).glob("server/snapshots/early*.db")), a.data + "/server/state.db-replaced")
check(len(stores_with_plaintext(a)) >= 4, "the stores that were set aside have a Secret")
check("raft-old" in str(stores_with_plaintext(a)), "and so has a Raft log")
a.skerry("secrets-encrypt", "enable")
lan.until("encryption is enabled", lambda: "reencrypt_finished" in a.skerry("secrets-encrypt", "status").stdout)
check(not stores_with_plaintext(a), "then none has it in plaintext")
named = re.findall(r"May have plaintext.*: (.*)", a.skerry("secrets-encrypt", "status").stdout)
check(named and all("/snapshots/" in path for path in named), f"the status names the snapshots that have: {named}")
a.kill()
restore(a, a.data + "/server/state.db-old.2")
has(a, "late", "the store that the first restore set aside still has it")
check(a.must("GET", SECRETS + "/pin")["data"]["pin"] == PIN, "and its Secret is readable")

a.stop()
for segment in Path(a.data, "server/member/raft").glob("*.log"):
    segment.write_bytes(b"")
refuses(a, "see --cluster-reset")
refuses(a, "add --accept-data-loss", "--cluster-reset")
a.run("server", "--cluster-reset", "--accept-data-loss")
has(a, "late", "a server with an emptied log continues with its store")

a.stop()
Path(a.data, "server/state.db").write_bytes(b"")
refuses(a, "skerry snapshot list")
refuses(a, "run `skerry snapshot restore latest`", "--cluster-reset")
restore(a, "latest")
rejoin(b, a)
has(b, "unique-reset", "a server with an emptied store is restored, and another joins it")
done()
