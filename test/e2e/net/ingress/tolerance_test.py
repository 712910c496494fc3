#!/usr/bin/env python3
"""Odd requests and responses that nginx or Traefik accept, a Service's port 443, upgrades to any protocol, and the window of HTTP/2 uploads."""
import http.client
import re
import socket
import struct
import threading

from lib import check, done
from shop import IP, Shop, ask

s = Shop()
web = s.pod("web")
s.ingress("shop", "web", ingressClassName="traefik")
s.serves("shop")

s.service("plain", web.port, port=443)
for name, spec, status in ("classless", {}, 200), ("secured", {"ingressClassName": "traefik"}, 502):
    backend = {"service": {"name": "plain", "port": {"number": 443}}}
    s.ingress(name, "plain", rules=[{"host": name, "http": {"paths": [{"path": "/", "pathType": "Prefix", "backend": backend}]}}], **spec)
    s.serves(name, status=status)  # Only for Traefik does port 443 mean TLS, which this pod does not speak.


def send(text):
    connection = socket.create_connection((IP, 80), timeout=60)
    connection.sendall(text.replace("|", "\r\n").encode())
    return connection, connection.makefile("rb")


def statuses(text):
    """Of all responses until the proxy closes the connection."""
    return [int(code) for code in re.findall(rb"HTTP/1.1 (\d+)", send(text)[1].read())]


def head(reader):
    return b"|".join(iter(lambda: reader.readline().strip(), b""))


print("requests")
END = " HTTP/1.1|Host: shop|Connection: close||"
for text, seen in [
        ("GET /a HTTP/1.1\nHost: shop\n\n", ("/a", 0)), ("\nPOST /a HTTP/1.1\nHost: shop|Content-Length: 4\n\nbody|", ("/a", 4)),
        ("GET  /a  HTTP/1.1 |Host: shop||", ("/a", 0)), ("GET /a HTTP/1.1|Host: shop|A[0]: b||", ("/a", 0)),
        ("GET /a/./b/../c?d=../e" + END, ("/a/c?d=../e", 0)), ("GET /../a/b/.." + END, ("/a/", 0)), ("GET /a?" + END, ("/a?", 0)),
        ("GET http://shop:80/a" + END, ("/a", 0)),
        ("POST /a HTTP/1.1|Host: shop|Connection: close|Transfer-Encoding: chunked||0000000000000004|body|0000000000000000||", ("/a", 4))]:
    web.seen.clear()
    check(statuses(text) == [200] and web.seen == [seen], "accepted, and the connection ends: %r" % text)
web.seen.clear()
for text in ["GET /a HTTP/1.1\nHost: shop\n\nGET /b" + END, "POST /a HTTP/1.1|Host: shop\nTransfer-Encoding: chunked||0||",
             "POST /a HTTP/1.1|Host: shop|A: b\nContent-Length: 1||xGET /b" + END, "GET /a/%2e%2e/b" + END, "GET /a/..;/b" + END]:
    check(statuses(text) == [400] and not web.seen, "refused: %r" % text)
s.ingress("private", "web", {"whitelist-source-range": "192.0.2.1"}, host="shop", path="/private", ingressClassName="traefik")
s.serves("shop", "/private", 403)
check(statuses("GET /a/../private" + END) == [403], "a path is routed after its dot segments are resolved")

print("responses")
OK, BODY = "HTTP/1.1 200 OK|Connection: close|", "Content-Length: 2||ok"
CHUNKS = "Transfer-Encoding: chunked||2|ok|0||"
for text, value in [
        ("HTTP/1.1 200 OK\nA: b\nContent-Length: 2\n\nok", "b"), ("HTTP/1.0 200 OK|A: b\n\nok", "b"), ("HTTP/1.1  200  OK|" + BODY, None),
        ("HTTP/2.0 200|" + BODY, None), ("|" + OK + BODY, None), (OK + "A: b|\tc|" + BODY, "b c"), (OK + "A : b|" + BODY, "b"),
        (OK + "A/b: c|no colon|A: b|" + BODY, "b"), (OK + "A: b\rSet-Cookie: c|" + BODY, "b Set-Cookie: c"),
        (OK + "Content-Length: 2, 2||ok", None), (OK + "Content-Length: -1||ok", None), (OK + "Transfer-Encoding: identity||ok", None),
        (OK + "Transfer-Encoding: chunked|" + CHUNKS, None), (OK + "Content-Length: 9|" + CHUNKS, None),
        (OK + "Transfer-Encoding: chunked||0000000000000002|ok|0||", None)]:
    answer = ask("shop", "/raw", body=text.replace("|", "\r\n"))
    check(answer.status == 200 and (answer.text, answer.headers["A"]) == (b"ok", value), "accepted: %r" % text)
check(ask("shop", "/raw", body=(OK + BODY).replace("|", "\r\n")).headers["Date"].endswith(" GMT"), "a response without a date gets one")
for text in [OK + "Content-Length: 1, 2||ok", OK + "Transfer-Encoding: gzip, chunked||0||", "ICY 200 OK||ok", "HTTP/1.1 20 OK||"]:
    check(ask("shop", "/raw", body=text.replace("|", "\r\n")).status == 502, "refused: %r" % text)

print("upgrades")
for protocol, body in ("SPDY/3.1", ""), ("tcp", "{}"):
    connection, reader = send("POST /socket HTTP/1.1|Host: shop|Connection: Upgrade|Upgrade: %s|Content-Length: %d||%s" % (protocol, len(body), body))
    check(re.match(rb"HTTP/1.1 101 .*\|Upgrade: " + protocol.encode(), head(reader)) and web.seen[-1] == ("/socket", len(body)), "a POST upgrades to " + protocol)
    connection.sendall(b"both ways")
    connection.shutdown(socket.SHUT_WR)
    check(reader.read() == b"both ways", "and carries bytes")
for protocol in "H2C", "h2c-14", "HTTP/2.0", "foo, TLS/1.2":
    check("upgrade" not in ask("shop", headers={"Connection": "Upgrade", "Upgrade": protocol}).said["headers"], "no pod is asked for " + protocol)
check(ask("shop", "/raw", {"Connection": "Upgrade", "Upgrade": "foo"}, b"HTTP/1.1 101 X\r\nUpgrade: h2c\r\n\r\n").status == 502, "nor may it choose h2c itself")
over = http.client.HTTPConnection(IP, timeout=60)
check([ask("shop", "/", {"Connection": "Upgrade", "Upgrade": "foo"}, b"body", over=over).status for _ in range(2)] == [200, 200], "a pod may decline")

print("uploads over HTTP/2")
INITIAL_WINDOW = 65535
sink = socket.create_server((IP, 0), backlog=128)
s.service("sink", sink.getsockname()[1])
s.ingress("sink", "sink")
s.ingress("after-sink", "web")
s.serves("after-sink")


def drain(connection):
    while connection.recv(1 << 20):
        pass


def accept():
    while True:
        threading.Thread(target=drain, args=(sink.accept()[0],), daemon=True).start()


def frame(kind, flags, stream, payload):
    return len(payload).to_bytes(3, "big") + struct.pack(">BBI", kind, flags, stream) + payload


def extra_windows(streams):
    """Begins uploads on one connection. Returns it, and by how much the first update widens the window of each."""
    fields = {":method": "PUT", ":scheme": "http", ":authority": "sink", ":path": "/"}
    block = "".join("\0%c%s%c%s" % (len(name), name, len(value), value) for name, value in fields.items()).encode()
    connection, reader = send("PRI * HTTP/2.0||SM||")
    connection.sendall(frame(4, 0, 0, b""))
    extras = []
    for stream in range(1, 2 * streams, 2):
        connection.sendall(frame(1, 4, stream, block) + frame(0, 0, stream, bytes(1 << 14)) * 2)
        window = INITIAL_WINDOW - (2 << 14)
        while window <= INITIAL_WINDOW:
            size, kind, _, of = struct.unpack(">3sBBI", reader.read(9))
            payload = reader.read(int.from_bytes(size, "big"))
            window += int.from_bytes(payload, "big") if (kind, of) == (8, stream) else 0
        extras.append(window - INITIAL_WINDOW)
    return (connection, reader), extras


threading.Thread(target=accept, daemon=True).start()
held = [extra_windows(4) for _ in range(7)]
check(held[0][1][0] > 900_000, "a running upload gets a window of about 1 MiB")
check(sum(held[0][1]) <= 3 << 20 and sum(sum(extras) for _, extras in held) <= 16 << 20, "the windows of a connection, and of all, are limited")
for (connection, reader), _ in held:
    reader.close()
    connection.close()
s.until("and are given again when uploads end", lambda: extra_windows(1)[1][0] > 900_000)
done()
