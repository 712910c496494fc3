#!/usr/bin/env python3
"""A floating address does not become the machine's own when it is the only address that the interface has left."""
from lib import Lan, check, done, sh
from lib.failover import holder

ADDRESS, NEW_LEASE = "10.98.7.200", "10.98.7.77"

lan = Lan()
server = lan.machine()
server.set_up("server", "--ingress-address", ADDRESS, "--api-address", ADDRESS, node=True)
at = server.argv.index("--node-ip")
del server.argv[at:at + 2]
server.start()
lan.until("the server holds the floating address", lambda: holder(ADDRESS, [server]))


def node_ip():
    with open(server.data + "/agent/node-ip") as file:
        return file.read().strip()


server.stop()
sh("ip", "-n", server.net_name, "addr", "del", server.host + "/24", "dev", "eth0")
check(holder(ADDRESS, [server]), "the address stays while Skerry is stopped and the DHCP lease ends")
server.start(wait=False)
lan.until("Skerry starts and removes it", lambda: not holder(ADDRESS, [server]))
check(node_ip() == server.host, f"the node keeps its last address: {node_ip()}")

sh("ip", "-n", server.net_name, "addr", "add", NEW_LEASE + "/24", "dev", "eth0")
lan.until("it follows a new lease", lambda: node_ip() == NEW_LEASE)
lan.until("and holds the floating address again", lambda: holder(ADDRESS, [server]))
done()
