#!/usr/bin/env python3
"""Not part of `make test`: three servers rotate their authorities; and, with LAST=<the executable of the version before>, upgrades and the way back."""
from identities import *

lan = Lan()
if last := os.environ.get("LAST"):
    server = lan.machine().run("server", executable=last)
    node = lan.agent(server)
    alone = ("--server", server.url)
    serves(lan, server, node, "this agent joins an older server")
    restart(server)
    lan.until("and enrols its key when that is upgraded", lambda: "skerry.io/node-key" in claim(server, node) and certificate_days(kept(node)["clientCertificate"]) == 7)
    restart(node, *alone, executable=last)
    serves(lan, server, node, "set back, it is still a node")
    check(certificate_days(kept(node)["clientCertificate"]) == 365, "with certificates as it knows them")
    restart(node, *alone)
    lan.until("upgraded again, it comes by its key", lambda: renewals(server, node) == 1)
    restart(server, executable=last)
    serves(lan, server, node, "and goes on with a server that is set back")
    node.stop(), server.stop()

servers = lan.servers(3)
node = lan.agent(servers[0])
for more in ([], ["--finish"]):
    servers[0].skerry("certificate", "rotate-ca", *more)
    for other in servers[1:]:
        check(other.skerry("certificate", "rotate-ca", "--path", servers[0].data + "/server/tls/pending.json").returncode == 0, "another server takes the plan")
    for server in servers:
        server.stop()
        server.start()
        serves(lan, server, node, "%s is restarted, and the node serves" % server)
present = {open(s.data + "/server/tls/server-ca.crt").read() for s in servers}
lan.until("all have the same new authority, and no other", lambda: present == {kept(node)["serverCA"]} and kept(node)["clusterIDs"][1:])
done()
