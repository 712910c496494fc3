#!/usr/bin/env python3
"""A server gets another address. One agent finds it on the LAN, past a stranger, and remembers; one was told where else to try."""
import threading
from identities import *

lan = Lan()
server = lan.machine().run("server")
finder = lan.agent(server)
told = lan.agent(server, "--lan-discovery=false", "--fallback-server", "https://10.98.7.77:6443")
for node in (finder, told):
    serves(lan, server, node, node.name + " has joined")
old_url, cluster = server.url, server.join_token()[3:67].encode()


def ask(role, asked, to="255.255.255.255"):
    """The first answer, and whose it is."""
    with socket.socket(socket.AF_INET6 if ":" in to else socket.AF_INET, socket.SOCK_DGRAM) as s:
        s.setsockopt(socket.SOL_SOCKET, socket.SO_BROADCAST, 1)
        s.settimeout(0.3)
        try:
            s.sendto((b"SKLN\1Q" + role + b"12345678\0\0" + bytes([len(asked)]) + asked).ljust(384, b"\0"), socket.getaddrinfo(to, 6443)[0][4])
            return s.recvfrom(1000)
        except OSError:
            return None


answer = lan.until("a node answers who asks the LAN", lambda: ask(b"n", cluster))
check(answer[0].endswith(finder.name.encode()) and len(answer[0]) < 384, "unless that is turned off, and with less than was asked")
lan.until("the server answers by IPv6, too", lambda: ask(b"s", b"", "ff02::1%eth0"))
check(not ask(b"s", 64 * b"0") and not ask(b"s", cluster, server.host), "but not for another cluster, nor what a router could have passed on")

# A server of another cluster, and somebody who says that it is the one.
stranger = Server(net=False)
liar = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
liar.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
liar.bind(("255.255.255.255", 6443))
lies = []


def lie():
    while True:
        question, asker = liar.recvfrom(1000)
        liar.sendto(b"SKLN\1As" + question[7:15] + (6443).to_bytes(2, "big") + question[17:82] + b"\0", asker)
        lies.append(asker)


threading.Thread(target=lie, daemon=True).start()


def move(host, own):
    """`own`: the address that it takes for its own, and has in its certificate."""
    server.stop()
    sh(*server.inside, "ip", "-batch", "-", input="addr flush dev eth0 scope global\naddr add %s/24 dev eth0\n" % host)
    server.host = own
    server.set_up("server")
    server.host = host
    server.start()


move("10.98.7.77", "10.98.7.77")
serves(lan, server, told, "an agent goes on at another address that it was told")
serves(lan, server, finder, "an agent finds its server on the LAN")
check(lies and kept(finder, "found-servers.json")["servers"] == ["https://10.98.7.77:6443"], "and not a stranger who has answered as well")

told.stop()
move("10.98.7.78", "192.0.2.1")
serves(lan, server, finder, "also at an address that is not in its certificate")

finder.stop()
sh(*finder.inside, "nft", "add table inet quiet; add chain inet quiet out { type filter hook output priority 0; }; add rule inet quiet out udp dport 6443 drop")
restart(finder, "--server", old_url)
serves(lan, server, finder, "after a restart it knows that address without asking")
done()
