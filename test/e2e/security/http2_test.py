#!/usr/bin/env python3
"""One connection of HTTP/2 carries many requests. Whatever somebody does with it, with credentials or without, he gets no more of the
server than by many connections: others are answered quickly, and the memory has a bound."""
import struct, threading
from lib import *
from lib import check_memory

QUICK = globals().get("QUICK", 25)  # seconds, beside other tests; http2_latency_test.py sets a strict limit
DATA, HEADERS, RST, SETTINGS, PING, CONTINUATION = 0, 1, 3, 4, 6, 9
END_STREAM, END_HEADERS = 1, 4

s = Server(limit_mb=256)
with open("/proc/sys/net/ipv4/tcp_wmem", "w") as f:
    f.write("4096 16384 16384")  # what is not read waits in the server, not in the kernel
for ns in ("greedy", "modest"):
    s.namespace(ns)
token, modest = (s.account_token(ns, "editor", role="edit") for ns in ("greedy", "modest"))
for i in range(20):
    s.must("POST", "/api/v1/namespaces/greedy/configmaps", {"metadata": {"name": "c%d" % i}, "data": {"x": "x" * 100_000}})
MAPS = "/api/v1/namespaces/greedy/configmaps"


def frame(kind, flags, stream, payload=b""):
    return struct.pack(">I", len(payload))[1:] + bytes([kind, flags]) + struct.pack(">I", stream) + payload


def text(value):
    """A string of HPACK, not compressed."""
    value, n = value.encode(), len(value)
    if n < 127:
        return bytes([n]) + value
    size, n = b"\x7f", n - 127
    while n >= 128:
        size, n = size + bytes([n % 128 + 128]), n // 128
    return size + bytes([n]) + value


def head(method, path, who=None, **more):
    fields = {":method": method, ":scheme": "https", ":authority": "x", ":path": path, **more}
    if who:
        fields["authorization"] = "Bearer " + who
    return b"".join(b"\0" + text(k.replace("_", "-")) + text(v) for k, v in fields.items())


class Http2:
    def __init__(self, window=65535):
        context = s.context()
        context.set_alpn_protocols(["h2"])
        self.socket = context.wrap_socket(socket.create_connection((s.host, s.port), timeout=60), server_hostname="localhost")
        assert self.socket.selected_alpn_protocol() == "h2"
        self.next, self.data = 1, b""
        self.send(b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" + frame(SETTINGS, 0, 0, struct.pack(">HI", 4, window)))

    def send(self, data):
        self.socket.sendall(data)

    def ask(self, method, path, who=None, end=True, **more):
        stream, self.next = self.next, self.next + 2
        self.send(frame(HEADERS, END_HEADERS | (END_STREAM if end else 0), stream, head(method, path, who, **more)))
        return stream

    def status(self, stream):
        """The first byte of its answer's head, as HPACK has it: 0x88 is 200; anything else is spelled out."""
        while True:
            while len(self.data) < 9 or len(self.data) < 9 + int.from_bytes(self.data[:3], "big"):
                more = self.socket.recv(65536)
                if not more:
                    return None
                self.data += more
            size, kind, of = int.from_bytes(self.data[:3], "big"), self.data[3], int.from_bytes(self.data[5:9], "big")
            payload, self.data = self.data[9:9 + size], self.data[9 + size:]
            if kind == HEADERS and of == stream:
                return payload.removeprefix(b"\x3f\xe1\x07")  # the first says that the server's table is 1,024 bytes

    def flood(self, piece, most=200 << 20):
        """Sends it again and again; False if the server takes it for ever."""
        sent = 0
        try:
            while sent < most:
                self.send(piece)
                sent += len(piece)
        except OSError:
            return True
        return False


def others_are_served(attack):
    worst, bad = 0, []
    for _ in range(5):
        for who, ask in {"a health check": lambda: s.call("GET", "/readyz")[0], "an administrator": lambda: s.admin("GET", "/api/v1/namespaces")[0],
                         "another tenant": lambda: s.call("GET", "/api/v1/namespaces/modest/configmaps", token=modest)[0]}.items():
            began = time.time()
            try:
                code = ask()
            except (OSError, http.client.HTTPException) as e:
                code = repr(e)
            took = time.time() - began
            worst = max(worst, took)
            if code != 200 or took > QUICK:
                bad.append("%s: %s after %.1f s" % (who, code, took))
    check(s.alive() and not bad, "%s: others are answered, the slowest after %.2f s%s" % (attack, worst, "".join("\n          " + b for b in bad[:6])))


def peak():
    with open("/proc/%d/status" % s.process.pid) as f:
        return next(int(line.split()[1]) >> 10 for line in f if line.startswith("VmHWM"))


c = Http2()
UNAUTHORIZED = b"\x68\x01"  # "401", as HPACK compresses it; 403 would not get shorter
check(UNAUTHORIZED in c.status(c.ask("POST", MAPS, end=False)), "a body without credentials: refused by the head alone")
check(b"403" in c.status(c.ask("POST", "/api/v1/namespaces/default/configmaps", token, end=False)), "who may not create there: too")
check(c.status(c.ask("GET", MAPS, token))[:1] == b"\x88", "who may read is answered on the same connection")

many = b"".join(frame(PING, 0, 0, b"pingping") for _ in range(1000))
check(Http2().flood(many), "a flood of pings, whose answers are not read, ends")
check(Http2().flood(frame(SETTINGS, 0, 0) * 1000), "one of settings too")
c = Http2()
c.send(frame(HEADERS, END_STREAM, 1, head("GET", "/version")))
check(c.flood(frame(CONTINUATION, 0, 1, b"\0\1a\1b" * 3000)), "a head that never ends, too")


def heads(block):
    """What asks for one stream after the other, each with that head."""
    c = Http2()
    try:
        for first in range(1, 20_000_000, 20_000):
            c.send(b"".join(frame(HEADERS, END_HEADERS | END_STREAM, i, block) for i in range(first, first + 20_000, 2)))
    except OSError:
        return True
    return False


check(heads(b"\x84"), "streams that are refused, by who does not read it, too")
remembered = b"\x40" + text("x") + text("a" * 3900)  # from then on it is one byte
check(heads(b"\x82\x87\x84" + remembered + b"\xbe" * 500), "heads of which each byte means thousands, too")

# ---- watches, each of which keeps a long selector
watching, begun = [], 0
SELECTOR = "/api/v1/namespaces/greedy/secrets?watch=1&labelSelector=" + ",".join("a" * 7000)
for _ in range(4):
    watching.append(c := Http2())  # not earlier: the server closes a connection that asks nothing
    begun += sum(c.status(c.ask("GET", SELECTOR, token))[:1] == b"\x88" for _ in range(200))
check(0 < begun < 100, "of 800 watches with half a megabyte each, %d are begun" % begun)
c = Http2()
check(c.status(c.ask("GET", SELECTOR.replace("greedy", "modest"), modest))[:1] == b"\x88", "another tenant's is, too")
for c in watching:
    c.socket.close()

# ---- answers that nobody reads: 2 MB each, 250 at once on a connection
idle = []
for _ in range(8):
    idle.append(c := Http2(window=0))
    for _ in range(250):
        c.ask("GET", MAPS, token)
others_are_served("2,000 lists that nobody reads")

# ---- bodies that never end
block = frame(DATA, 0, 0, b" " * 16000)
for _ in range(8):
    idle.append(c := Http2())
    try:
        for _ in range(250):
            stream = c.ask("POST", MAPS, token, end=False, content_type="application/json")
            for _ in range(4):
                c.send(block[:5] + struct.pack(">I", stream) + block[9:])
    except OSError:
        pass  # refused meanwhile
others_are_served("2,000 bodies that never end")


# ---- requests that are cancelled at once
over = False


def cancel():
    while not over:
        try:
            c = Http2()
            while not over:
                stream = c.ask("GET", MAPS + "?limit=500", token)
                c.send(frame(RST, 0, stream, struct.pack(">I", 8)))
        except OSError:
            pass  # it was ended, and begins anew


threads = [threading.Thread(target=cancel) for _ in range(4)]
for t in threads:
    t.start()
time.sleep(1)  # for the attack to have its effect; nothing is waited for
others_are_served("cancelled requests")
over = True
for t in threads:
    t.join()
check_memory(peak() < 200, "at most %d MB were in use" % peak())
done()
