#!/usr/bin/env python3
"""Two servers and a witness through the orders of deaths. WITNESS=process or share: all of them with that one; else they take turns.

On a busy machine a leader may continue alone at any moment, and its follower then rightly refuses to succeed it. That takes the
witness's permission, so a server is killed only while it cannot reach the witness."""
from two_boxes import *

STALE = "continued without it and may have"


def succeeds(shop, survivor, what):
    shop.writes(survivor, what)
    shop.lan.heal()
    check(shop.has_all(survivor), "  and has all that was acknowledged")


def leader_then_witness(shop):
    leader, follower = shop.whole()
    shop.kill_in_sync(leader)
    succeeds(shop, follower, "the leader dies: the other goes on")
    shop.witness.kill()
    shop.writes(follower, "then the witness: it still does")
    leader.start(wait=False)
    leader, follower = shop.whole()
    leader.kill()
    shop.witness.start()
    succeeds(shop, follower, "who has caught up while the witness was away succeeds the leader once it is back")
    leader.start(wait=False)


def follower_then_leader(shop):
    leader, follower = shop.whole()
    shop.kill_in_sync(follower)
    succeeds(shop, leader, "the follower dies: the leader goes on")
    check("continues alone" in shop.told(leader), "  and says that it is alone")
    leader.kill()
    follower.start(wait=False)
    shop.lan.until("then the leader, and the follower comes back: it does not lead, and says why",
                   lambda: leader.name + " " + STALE in shop.told(follower))
    check(not follower.leads() and STALE in follower.tail(20000), "  in its log too")
    follower.kill()
    leader.start(wait=False)
    shop.writes(leader, "the one that lived longer goes on with the witness")
    follower.start(wait=False)


def witness_then_server(shop):
    shop.whole()
    shop.witness.kill()
    leader, follower = shop.whole()
    shop.writes(follower, "the witness dies: the two go on")
    follower.kill()
    shop.lan.until("then a server: the other steps down", lambda: not leader.leads())
    check(shop.try_write(leader, timeout=1)[0] != 201, "  and acknowledges nothing")
    shop.lan.until("  and says that the witness is away", lambda: "cannot reach the witness" in shop.told(leader))
    shop.witness.start()
    succeeds(shop, leader, "the witness comes back: it goes on")
    follower.start(wait=False)


def split(shop):
    a, b = shop.whole()
    shop.lan.cut([a], [b])
    winner = shop.lan.until("the link is cut: one goes on", lambda: next((s for s in (a, b) if shop.try_write(s)[0] == 201), None))
    shop.lan.until("  and the other stands back", lambda: STALE in shop.told(shop.other(winner)))
    shop.lan.heal()


def walk(shop, *walks):
    for each in walks:
        each(shop)
    shop.whole()


def records(shop):
    return glob.glob(shop.witness.folder + "/witness-*")


only = {"process": Process, "share": Share}.get(os.environ.get("WITNESS"))
shop = Shop(only or Process)
if only:
    walk(shop, leader_then_witness, follower_then_leader, witness_then_server, split)
    done()

a, b = shop.servers
shop.lan.until("it is listed, and heard", lambda: any(row[:3] == ["witness", "witness", "heard"] for row in a.members()))
check("no safer" not in shop.told(a), "the warning about two servers is gone")
walk(shop, leader_then_witness, split)
check(sum(os.path.getsize(f) for f in glob.glob(shop.witness.folder + "/*")) < 12288, "the witness has kept a few kB")

shop.lan.until("the witness is removed", lambda: b.skerry("member", "remove", "witness").returncode == 0 or len(b.members()) == 2)
shop.lan.until("a wrong token is refused", lambda: "token does not match" in a.skerry("member", "add-witness", *shop.witness.where[:2], "guess").stderr)
shop.add(Share)
walk(shop, follower_then_leader, witness_then_server)

open(records(shop)[0], "w").close()
shop.lan.until("an emptied record is noticed before it is needed", lambda: "is empty or damaged" in shop.told(a))
check(any(row[:3] == ["witness", "witness", "silent"] for row in a.members()), "  and the witness is listed as silent")
done()
