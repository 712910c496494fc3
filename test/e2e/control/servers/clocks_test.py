#!/usr/bin/env python3
"""Three servers whose clocks are hours apart join, take turns at leading, and keep a node for ready whose clock is yet another."""
import calendar
from recorder import *

HOURS = (7, 2, -5)
lan, servers = Lan(), []
for hours in HOURS:
    server = lan.machine()
    server.set_up("server", *(servers[0].joining() if servers else ["--cluster-init"]), executable=SKERRY + "-other-clock")
    server.argv = ["env", "SKERRY_CLOCK_AHEAD=%d" % (hours * 3600), *server.argv]
    server.start()
    servers.append(server)
lan.wait_voters(servers[0], 3)
node = lan.agent(servers[0], "--node-status-update-frequency=500ms")


def hours_ahead(server):
    server.write(server.name)
    made = poll(lambda: (answer := server.ask("GET", MAPS + "/" + server.name))[0] == 200 and answer[1])["metadata"]["creationTimestamp"]
    return round((calendar.timegm(time.strptime(made, "%Y-%m-%dT%H:%M:%SZ")) - time.time()) / 3600)


check(tuple(map(hours_ahead, servers)) == HOURS, "each stamps objects by its own clock")
lan.until("the node is ready", lambda: servers[0].is_ready(node))
recorder, have_led = Recorder(servers), set()
while have_led.add(leader := lan.leader()) or len(have_led) < 2:
    leader.kill()
    recorder.goes_on(*(s for s in servers if s is not leader))
    leader.start()
    recorder.goes_on(*servers)
leader.namespace("later")
lan.until("controllers work under another leader", lambda: leader.ask("GET", "/api/v1/namespaces/later/serviceaccounts/default")[0] == 200)
lan.until("the node is still ready, and without a taint", lambda: leader.is_ready(node) and not leader.must("GET", NODES + "/" + node.name)["spec"].get("taints"))
token = servers[1].account_token()
check([s.call("GET", "/api", token=token)[0] for s in servers[:2]] == [401, 200], "a token for an hour has expired for a server that is hours ahead of its issuer")
recorder.judge()
done()
