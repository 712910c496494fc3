#!/usr/bin/env python3
"""Three hubs on Raft lose their leader. Sites find the next one by learned addresses and by a list of URLs."""
from hubs import Hubs, check_failover, run, url_of
from lib import Lan, check, done

lan = Lan()
hubs = Hubs(lan, 3)
leader, follower = hubs.leader(), hubs.follower()
tokens = [hubs.do("token", "create", "pilot", "--label=ring=pilot", on=hub) for hub in hubs.alive]
check(len({token.split(":")[0] for token in tokens}) == 1, "the tokens of all hubs pin the same keys")
pilot = hubs.start_site("pilot", url_of(leader), token=tokens[-1])
shop = hubs.start_site("shop", ",".join(url_of(hub) for hub in (follower, leader)))
hubs.sees("shop", "Healthy")

for command in ["status"], ["sites"], ["token", "list"], ["keys"], ["plan", "main"]:
    code, output = run(hubs.follower(), "hub", *command)
    check(code == 0, f"hub {' '.join(command)} works on a follower: {output[:200]}")
server = lan.machine("server").run("server", *leader.joining(), wait=False)
lan.until("a server that is not a hub cannot join", lambda: not server.alive() and "Join it with `skerry hub`" in server.tail())

check_failover(hubs, pilot, [shop])
done()
