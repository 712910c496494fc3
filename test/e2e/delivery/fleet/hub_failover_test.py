#!/usr/bin/env python3
"""Three hubs on Raft lose their leader. Sites find the next one by learned addresses and by a list of URLs."""
from hubs import MENU, SITES, Hubs, check_failover, run, url_of
from lib import Lan, check, done

lan = Lan()
hubs = Hubs(lan, 3)
leader, follower = hubs.leader(), hubs.follower()
tokens = [hubs.do("token", "create", "pilot", "--label=ring=pilot", on=hub) for hub in hubs.alive]
check(len({token.split(":")[0] for token in tokens}) == 1, "the tokens of all hubs pin the same keys")
pilot = hubs.start_site("pilot", url_of(leader), token=tokens[-1])
shop = hubs.start_site("shop", ",".join(url_of(hub) for hub in (follower, leader)), "--hub-access", "read")
hubs.sees("shop", "Healthy")

for command in ["status"], ["sites"], ["token", "list"], ["keys"], ["plan", "main"]:
    code, output = run(hubs.follower(), "hub", *command)
    check(code == 0, f"hub {' '.join(command)} works on a follower: {output[:200]}")
check(all(hub.ask("GET", SITES + "shop/proxy" + MENU, timeout=30)[0] == 200 for hub in hubs.alive), "each hub reaches a site's API")
nobody = hubs.follower().account_token()
check(hubs.follower().call("GET", SITES + "shop/proxy" + MENU, token=nobody)[0] == 403, "a forwarded request keeps its user")
server = lan.machine("server").run("server", *leader.joining(), wait=False)
lan.until("a server that is not a hub cannot join", lambda: not server.alive() and "Join it with `skerry hub`" in server.tail())

check_failover(hubs, pilot, [shop])
lan.until("the site is reached through the new leader", lambda: hubs.follower().ask("GET", SITES + "shop/proxy" + MENU)[0] == 200)

hubs.lose(hubs.leader())
lan.until("a hub without a quorum does not know the state", lambda: "Unknown (no leading hub" in run(hubs.alive[0], "hub", "status")[1])
last = hubs.alive[0]
check("may be outdated" in run(last, "hub", "sites")[1], "hub sites warns")
check(run(last, "hub", "alerts")[0] != 0, "hub alerts fails")
lan.until("its readiness check fails", lambda: last.ask("GET", "/readyz")[0] in (500, 503))
lan.until("it exports no state of the fleet", lambda: (answer := last.ask("GET", "/metrics"))[0] == 200 and "skerry_fleet_failed" not in str(answer[1]))
done()
