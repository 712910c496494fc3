#!/usr/bin/env python3
"""Remote access to simulated sites that are old, offline, silent, revoked or lying."""
import json
import socket
import struct
from concurrent.futures import ThreadPoolExecutor

from fleet import SITES, Hub, config_map
from lib import check, done
from simulated import Simulated, frame, trust

CALL, CONNECTED, CLOSE, DATA = 1, 2, 4, 5


def connect(name, features="access"):
    site = Simulated(context, name, hub.token(name)).connect("&features=" + features).follow(hub.revision)
    hub.sees(name, "Healthy")
    return site


def ask(name):
    return pool.submit(hub.admin, "GET", SITES + name + "/proxy/api")


def fails(asked, words, code=503):
    status, body = asked.result()
    return status == code and words in body["message"]


def ticket_of(site):
    start = frame(b"A", bytes(32))[:4]
    while len(site.input.partition(start)[2]) < 32:
        site.input += site.socket.recv(4096)
    ticket, site.input = site.input.partition(start)[2][:32], b""
    return ticket.decode()


class Tunnel:
    def __init__(self, name, ticket):
        self.socket = context.wrap_socket(socket.create_connection(("127.0.0.1", 7443), timeout=60), server_hostname="hub.skerry.invalid")
        self.socket.sendall(f"GET /access?site={name} HTTP/1.1\r\nHost: hub\r\nAccess-Ticket: {ticket}\r\nConnection: Upgrade\r\nUpgrade: skerry-access/1\r\n\r\n".encode())
        self.input = self.socket.makefile("rb")
        self.status = int(self.input.readline().split()[1])
        while self.input.readline().strip():
            pass

    def send(self, kind, channel, payload=b""):
        self.socket.sendall(struct.pack(">BII", kind, channel, len(payload)) + payload)

    def next(self, wanted):
        while True:
            kind, channel, size = struct.unpack(">BII", self.input.read(9))
            payload = self.input.read(size)
            if kind == wanted:
                return channel, payload

    def answer(self, response):
        """Returns the request."""
        self.send(CONNECTED, self.next(CALL)[0])
        channel, request = self.next(DATA)
        self.send(DATA, channel, response)
        self.send(CLOSE, channel)
        return request

    def ends(self):
        try:
            self.input.read()
        except TimeoutError:
            return False
        except OSError:
            pass
        return True


hub = Hub({"fleet.yaml": json.dumps({"applications": [{"name": "base", "path": "base"}]}), "base/menu.yaml": config_map("menu", "soup")})
context, pool = trust(hub), ThreadPoolExecutor(4)
old, gone, silent, liar, idle = connect("old", ""), connect("gone"), connect("silent"), connect("liar"), connect("idle")

asked = ask("idle")
unused = Tunnel("idle", ticket_of(idle))
unused.answer(b"HTTP/1.1 204 No Content\r\n\r\n")
check(asked.result()[0] == 204, "a site answers through the tunnel that it has opened")
check(fails(ask("old"), "Upgrade the site"), "a site without the feature is named as such")
gone.socket.close()
check(fails(ask("gone"), "site gone: "), "an offline site gives an error")
hub.until("which stock kubectl shows in discovery", lambda: hub.admin("GET", SITES + "gone/proxy/api?timeout=32s") and "it is offline" in hub.last_headers.get("Warning", ""))
waiting = ask("silent")

asked = ask("liar")
ticket = ticket_of(liar)
liar.socket.sendall(frame(b"a", json.dumps({"ticket": ticket, "forbidden": True, "message": "no\x1b[2J\n" + "x" * 2000}).encode()))
code, body = asked.result()
check(code == 403 and body["message"].isprintable() and len(body["message"]) < 500, "a refusal is shown as one short line")
check(Tunnel("liar", ticket).status == 401, "a ticket that was refused opens no tunnel")

token = hub.account_token(role="skerry:site-viewer", cluster=True)
asked = pool.submit(hub.call, "GET", SITES + "liar/proxy/api", token=token, headers={"Cookie": "session=secret"})
ticket = ticket_of(liar)
check(Tunnel("silent", ticket).status == 401, "a ticket opens no tunnel for another site")
tunnel = Tunnel("liar", ticket)
check(Tunnel("liar", ticket).status == 401, "a ticket is valid once")
request = tunnel.answer(b"HTTP/1.1 200 OK\r\nContent-Type: text/html\r\nSet-Cookie: a=b\r\nClear-Site-Data: \"*\"\r\nContent-Length: 8\r\n\r\n<script>")
check(token.encode() not in request and b"secret" not in request, "the site never sees the user's credentials")
check(asked.result() == (200, "<script>") and hub.last_headers["Content-Type"].startswith("text/plain") and "sandbox" in hub.last_headers["Content-Security-Policy"]
      and not any(name in hub.last_headers for name in ("Set-Cookie", "Clear-Site-Data")), "its response cannot act on the hub's origin")
for response, words in ((b"HTTP/1.1 302 Found\r\nLocation: /api/v1/secrets\r\n\r\n", "redirect"), (b"nonsense\r\n\r\n", "valid response"),
                        (b"HTTP/1.1 101 Switching Protocols\r\nUpgrade: h2c\r\n\r\n", "valid response"), (b"", "valid response")):
    asked = ask("liar")
    tunnel.answer(response)
    check(fails(asked, words), f"the response {response[:20]} is an error")

asked = ask("liar")
check(fails(waiting, "has not answered") and fails(ask("silent"), "has not answered"), "a site that opens no tunnel times out")
check(fails(asked, "has not answered"), "and so does a silent tunnel")
hub.do("revoke", "liar")
check(tunnel.ends() and fails(ask("liar"), "offline"), "a revoked site loses its tunnel")
check(unused.ends(), "an unused tunnel is closed")
done()
