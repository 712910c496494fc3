#!/usr/bin/env python3
"""`skerry datastore move` from SQLite to etcd to Raft to etcd to SQLite: nothing changes, whenever it is killed, and no two stores serve."""
from etcds import *

lan = Lan()
etcd = Etcd()
etcd.put(b"/taken/key", b"theirs")
etcd.ask("auth/user/add", name="root", password="pass word")
etcd.ask("auth/role/add", name="root")
etcd.ask("auth/user/grant", user="root", role="root")
etcd.ask("auth/enable")
LOGIN = ["--datastore-user", "root", "--datastore-password", "pass word"]
a, b = lan.machine(), lan.machine()
a.run("server", "--secrets-encryption")
a.must("POST", SECRETS, {"metadata": {"name": "s"}, "stringData": {"k": "v"}})
a.must("POST", MAPS, {"metadata": {"name": "counter"}})


def objects():
    return a.must("GET", SECRETS + "/s"), a.must("GET", MAPS + "/counter")


def move(to, *flags):
    return a.skerry("datastore", "move", "--to", to, *LOGIN, *flags)


def leave():
    global before, last
    before, last = objects(), revision(a.must("GET", MAPS))
    a.stop()


def arrive(kind):
    a.run("server")
    check(kind in a.skerry("datastore", "status").stdout.splitlines()[0] and objects() == before, "on %s objects and their revisions are the same" % kind)
    check(revision(a.must("PUT", MAPS + "/counter", {**before[1], "data": {"at": str(last)}})) > last, "one is updated by its revision, and gets a greater one")


def move_and_kill(to):
    """As soon as it cannot go back. False if it was done by then."""
    process = subprocess.Popen([*a.inside, SKERRY, "datastore", "move", "--to", to, *LOGIN, "--data-dir", a.data], stdout=subprocess.DEVNULL)
    while process.poll() is None and not os.path.exists(a.data + "/server/moving.json"):
        time.sleep(0.001)
    process.kill()
    process.wait()
    return os.path.exists(a.data + "/server/moving.json")


check("Stop the server" in move(etcd.url).stderr, "a server that runs is not moved")
leave()
check("datastore move" in refusal(a, "--datastore-endpoint", etcd.url, *LOGIN), "the setting alone does not leave its cluster behind")
check("not Skerry's" in move(etcd.url, "--datastore-prefix", "/taken").stderr, "somebody else's keys are not overwritten")
check("authentication failed" in move(etcd.url, "--datastore-password", "wrong").stderr, "a wrong password is told")
if move_and_kill(etcd.url):
    check("unfinished" in refusal(a), "after a move that was killed the server does not start")
    check(move(etcd.url).returncode == 0, "until it was run again")
arrive("etcd")
check(not os.path.exists(a.data + "/server/state.db"), "the old store is gone")

token = a.skerry("token", "server").stdout.strip()
b.run("server", "--datastore-endpoint", etcd.url, *LOGIN, "--token", token)
leave()
check("servers are running on this etcd: " + b.name in move("raft").stderr, "a store that another server writes is not moved")
b.stop()
if move_and_kill("raft"):
    lan.until("a move out of etcd that was killed is run again", lambda: move("raft").returncode == 0)
check("has moved to raft" in refusal(b), "the other server does not go on with the old one")
arrive("raft")

shutil.rmtree(b.data + "/server")
b.run("server", "--server", a.url, "--token", token)
lan.wait_voters(a, 2)
leave()
check("other members" in move("sqlite").stderr, "nor is one that has other members")
a.start()
lan.until("they are removed", lambda: a.skerry("member", "remove", b.name).returncode == 0)
b.kill()
leave()
moved = move(etcd.url)
check(moved.returncode == 0, "what this cluster has left in etcd is replaced " + moved.stderr)
arrive("etcd")
leave()
lan.until("and back", lambda: move("sqlite").returncode == 0)
arrive("sqlite")
check(works(a, "at-the-end"), "the controllers work")
if failures:
    print(lan.explain())
done()
