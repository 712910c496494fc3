#!/usr/bin/python3
"""What passes the ingress and what does not: HTTP/1.1, WebSocket, HTTP/2, gRPC, and smuggled requests."""
import contextlib, grpc, re, resource, select
from concurrent.futures import ThreadPoolExecutor
from shop import *

resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
s = Shop()
web = s.pod("web")
s.ingress("shop", "web")
s.serves("shop")

said = ask("Shop:80", "/a%2Fb?c=d", {"X-Forwarded-For": "6.6.6.6", "X_Forwarded_For": "6", "Connection": "X-Real-IP, Hop", "Hop": "1", "Kept": "1"}).said
check(said["path"] == "/a%2Fb?c=d" and said["headers"] == {
    "host": "Shop:80", "kept": "1", "accept-encoding": "identity", "x-real-ip": IP, "x-forwarded-for": IP, "x-forwarded-host": "Shop:80",
    "x-forwarded-port": "80", "x-forwarded-proto": "http"}, "the pod learns who asks, and from the proxy alone")
s.until("connections to pods are used again", lambda: ask("shop").said["from"] == ask("shop").said["from"])
data = os.urandom(5 << 20)
digest = hashlib.md5(data).hexdigest()
check([ask("shop", body=body).said["sum"] for body in (data, [data[:7], data[7:]])] == [digest] * 2, "bodies pass, by length and in chunks")


def send(text):
    c = socket.create_connection((IP, 80), timeout=60)
    c.sendall(text.replace("|", "\r\n").encode())
    return c, c.makefile("rb")


def statuses(text):
    return [int(code) for code in re.findall(rb"HTTP/1.1 (\d+)", send(text)[1].read())]


def head(reader):
    return b"".join(iter(lambda: reader.readline().strip(), b""))


POST, LAST = "POST / HTTP/1.1|Host: shop|", "GET /last HTTP/1.1|Host: shop|Connection: close||"
CHUNKS = POST + "Transfer-Encoding: chunked||"
check(statuses("HEAD / HTTP/1.1|Host: shop||GET / HTTP/1.1|Host: none||" + POST + "Content-Length: 1||x" + LAST) == [200, 404, 200, 200], "pipelined requests")
check(b" 100 " in head(send(POST + "Expect: 100-continue|Content-Length: 1||")[1]), "100 Continue")


def arrives_whole(version, answer):
    """Does a client of that version take the pod's answer for complete?"""
    c, _ = send("POST /raw HTTP/%s|Host: shop|Content-Length: %d||%s" % (version, len(answer.replace("|", "\r\n")), answer))
    try:
        response = http.client.HTTPResponse(c)
        response.begin()
        return response.read() is not None
    except (http.client.IncompleteRead, ConnectionResetError):
        return False


# The pod announces that it closes. Otherwise the ingress may send the next POST on that connection, and answer 502.
CLOSING = "HTTP/1.1 200 OK|Connection: close|"
CHUNKED, SIZED = CLOSING + "Transfer-Encoding: chunked||4|half|", CLOSING + "Content-Length: 8||half"
for version in "1.0", "1.1":
    check([arrives_whole(version, answer) for answer in (CHUNKED + "0||", SIZED + "more", CHUNKED, SIZED)] == [True, True, False, False],
          "an HTTP/%s client notices that the pod's body was cut short" % version)

check([ask("nobody", headers={"Content-Type": "application/grpc"}, body=body).status for body in (None, b"")] == [404, 200],
      "only a POST gets the proxy's own error in gRPC's form, with status 200")

web.seen.clear()
for status, text in [
        (400, POST + "Content-Length: 5|Transfer-Encoding: chunked||0||"), (400, POST + "Content-Length: 0|Content-Length: 5||"),
        (400, POST + "Content-Length: +0||"), (400, POST + "Content-Length: 0, 0||"), (400, POST + "Content-Length: 18446744073709551616||"),
        (400, POST + "Transfer-Encoding : chunked||0||"), (400, POST + "A: b| Transfer-Encoding: chunked||0||"),
        (400, POST + "A: b\nTransfer-Encoding: chunked||0||"), (400, POST + "A: b\rContent-Length: 5||"), (400, POST + "A: b\0c||"),
        (501, POST + "Transfer-Encoding: xchunked||0||"), (501, POST + "Transfer-Encoding: chunked|Transfer-Encoding: identity||0||"),
        (400, POST + "Transfer-Encoding: chunked||1;\nx|0||"), (400, POST + "Transfer-Encoding: chunked||1|xyz0||"),
        (400, POST + "Transfer-Encoding: chunked||10000000000000000||"), (400, POST + "Transfer-Encoding: chunked||0x0||"),
        (400, "POST / HTTP/1.0|Host: shop|Transfer-Encoding: chunked||0||"), (400, POST + "Host: other||"),
        (400, POST + "Transfer-Encoding: chunked|Content-Length: 3||8|SMUGGLED|0||"), (400, POST + "Transfer-Encoding:|Content-Length: 0||"),
        (400, POST + "Content-Length: -1||"), (400, POST + "Content-Length: 0x1||"), (400, POST + "Content-Length: 1 2||"), (400, POST + "Content-Length:||"),
        (400, POST + "Content-Length : 5||"), (400, POST + "Transfer-Encoding\t: chunked||0||"), (400, POST + "Transfer-Encoding:| chunked||0||"),
        (400, POST + "Transfer-Encoding|: chunked||0||"), (400, POST + "Transfer-Encoding\u00a0: chunked||0||"), (400, POST + ": x||"),
        (400, "POST / HTTP/1.1| Content-Length: 5|Host: shop||"), (400, "POST / HTTP/1.1\nHost: shop\n\n"), (400, POST + "\n"),
        (501, POST + "Transfer-Encoding: chunked, identity||0||"), (501, POST + "Transfer-Encoding: gzip, chunked||0||"),
        (501, POST + "Transfer-Encoding: chunked|Transfer-Encoding: chunked||0||"), (501, POST + 'Transfer-Encoding: "chunked"||0||'),
        (501, POST + "Transfer-Encoding: chunked;a=b||0||"), (501, POST + "Transfer-Encoding: chun\u212aed||0||"),
        (400, CHUNKS + "1\nx|0||"), (400, CHUNKS + "1|x\n0||"), (400, CHUNKS + "1\rx|0||"), (400, CHUNKS + "0|\n"), (400, CHUNKS + "-1|x|0||"),
        (400, CHUNKS + "+1|x|0||"), (400, CHUNKS + "1_0|x|0||"), (400, CHUNKS + "|0||"), (400, CHUNKS + '1;a="|"|x|0||'),
        (400, CHUNKS + "1;" + "a" * 2000 + "|x|0||"), (400, "GET /a b HTTP/1.1|Host: shop||"), (400, "GET /\tx HTTP/1.1|Host: shop||"),
        (400, "GET /|"), (505, "GET / HTTP/1.2|Host: shop||"), (400, "GET / HTTP/1.1||"), (400, "GET @other/ HTTP/1.1|Host: shop||"),
        (400, "CONNECT shop:80 HTTP/1.1|Host: shop||"), (404, "POST / HTTP/1.1|Host: none|Expect: 100-continue|Content-Length: 52||"),
        (404, "POST / HTTP/1.1|Host: none|Content-Length: 1000||"), (431, POST + "A: " + "a" * 40000 + "||")]:
    check(statuses(text + LAST) == [status], "%d, and no more: %r" % (status, text.removeprefix(POST)[:70]))
check(not any(path == "/last" for path, _ in web.seen), "nothing behind those has reached the pod")
INNER = "GET /inner HTTP/1.1|Host: shop||"
SIZE = len(INNER.replace("|", "\r\n"))
for text in [POST + "Transfer-Encoding:\tCHUNKED||%x;a=b|%s|0||" % (SIZE, INNER), POST + "Transfer-Encoding: \vchunked||%x|%s|0||" % (SIZE, INNER),
             CHUNKS + "0|" + INNER, POST + "Transfer_Encoding: chunked|Content-Length: %d||0||%s" % (SIZE + 5, INNER),
             POST + "Connection: Transfer-Encoding|Transfer-Encoding: chunked||%x|%s|0||" % (SIZE, INNER),
             POST + "Content-Length: 00%d||%s" % (SIZE, INNER), "HEAD / HTTP/1.1|Host: shop|Content-Length: %d||%s" % (SIZE, INNER),
             "GET /%0d%0a%0d%0aGET%20/inner HTTP/1.1|Host: shop||", "GET http://shop/ HTTP/1.1|Host: shop||"]:
    check(statuses(text + LAST) == [200, 200], "one request, and no more: %r" % text.removeprefix(POST)[:70])
check(not any(path == "/inner" for path, _ in web.seen), "nothing within those was a request for the pod")
for target in ("http://other/", "http://shop@other/", "http://other#@shop/", "*", "/a/../b"):
    check(statuses("GET %s HTTP/1.1|Host: shop||" % target + LAST) == [400, 200], "refused: the target " + target)
check(ask("shop", headers={"Connection": "Content-Length"}, body=data).said["sum"] == digest, "a length cannot be struck out")
check(ask("shop", method="GET", body=b"x").said["headers"].get("connection") == "close", "a connection that carried a GET with a body is not shared")
check(ask("shop", "/socket", {"Connection": "upgrade", "Upgrade": "h2c"}).status == 502, "there is no tunnel for h2c")
for upgrade in ("h2c", "websocket, h2c"):
    said = ask("shop", headers={"Connection": "Upgrade, HTTP2-Settings", "Upgrade": upgrade, "HTTP2-Settings": "AAMAAABk"}).said
    check(not {"upgrade", "http2-settings"} & set(said["headers"]), "no pod is asked for an upgrade to " + upgrade)
check(statuses("GET / HTTP/1.1|Host: shop|Connection: upgrade|Upgrade: websocket||" + LAST.replace("shop", "none")) == [200, 404], "nor after a refused upgrade")

OK = "HTTP/1.1 200 X|Connection: close|"
for status, text in [(502, OK + "Content-Length: 1|Transfer-Encoding: chunked||0||"), (502, OK + "Content-Length: 1|Content-Length: 2||xx"), (502, ""),
                     (0, OK + "Content-Length: 9||x"), (0, OK + "Transfer-Encoding: chunked||1|x|"),
                     (200, "HTTP/1.1 103 X||" + OK + "Transfer-Encoding: chunked||1|x|0||")]:
    check(ask("shop", "/raw", body=text.replace("|", "\r\n")).status == status, "%s for the answer %r" % (status or "a broken connection", text))
check(web.seen.count(("/raw", 0)) == 1, "a POST that a pod has seen is not repeated")

c, reader = send("GET /socket HTTP/1.1|Host: shop|Connection: Upgrade|Upgrade: websocket||")
check(b" 101 " in head(reader), "a WebSocket opens")
threading.Thread(target=lambda: (c.sendall(data), c.shutdown(socket.SHUT_WR))).start()
check(reader.read() == data, "and carries megabytes both ways, to their end")

c, reader = send("GET /flood HTTP/1.0|Host: shop||")
s.until("a client that does not read holds up the pod", lambda: web.held_up)
check(head(reader) and len(reader.read()) == FLOOD, "and then gets all")

CURL = ["curl", "-sk", "--noproxy", "*", "--http2", "--resolve", "shop:443:" + IP]
open(s.dir + "/body", "wb").write(data)
check(digest in sh(*CURL, "--data-binary", "@" + s.dir + "/body", "https://shop/").stdout, "HTTP/2 carries a body there")
check(sh(*CURL, "-o/dev/null", "-w%{http_version} %{size_download}", "https://shop/flood").stdout == "2 %d" % FLOOD, "and back")
check(sh(*CURL, "-Z", "https://shop/[1-60]").stdout.count('"x-forwarded-proto": "https"') == 60, "and many requests at once")


def over_http2(fields, body=b""):
    """Whether the pod answers a request that no library would send."""
    def frame(kind, flags, payload, stream=1):
        return len(payload).to_bytes(3, "big") + bytes([kind, flags, 0, 0, 0, stream]) + payload
    fields = {":method": "POST", ":scheme": "http", ":authority": "shop", ":path": "/", **fields}
    block = "".join("\0%c%s%c%s" % (len(name), name, len(value), value) for name, value in fields.items())
    c, reader = send("PRI * HTTP/2.0||SM||")
    c.sendall(frame(4, 0, b"", 0) + frame(1, 4, block.encode()) + frame(0, 1, body))
    while start := reader.read(9):
        payload = reader.read(int.from_bytes(start[:3], "big"))
        if start[3] in (0, 3, 7):  # DATA, RST_STREAM, GOAWAY
            return payload.startswith(b"{")


check(over_http2({}, b"x"), "HTTP/2 without TLS")
check(over_http2({"authorization": "Bearer ", "a": "\tb"}), "a value may begin or end with white space")
for fields in [{"content-length": "0"}, {"transfer-encoding": "chunked"}, {"a": "b\r\n\r\nGET /"}, {"a: b\r\nc": "d"}, {":path": "/ HTTP/1.1\r\nA: "},
               {":method": "GET /x"}, {"host": "other"}, {"content-length": "50"}, {"content-length": "5, 0"}, {"a": "b\nc: d"}, {"a": "b\0"},
               {"Transfer-Encoding": "chunked"}, {"transfer-encoding ": "chunked"}, {"a:b": "c"}, {"connection": "content-length"}, {"upgrade": "h2c"},
               {":path": "/a b"}, {":path": "http://other/"}, {":path": "@other/"}, {":authority": "shop\r\nA: b"}, {":authority": "shop/x"},
               {":scheme": "http://other/?"}, {":protocol": "websocket"}, {"content-length": "0 "}, {"host": "other "}, {":path": "/ "}]:
    check(not over_http2(fields, b"0\r\n\r\n"), "refused over HTTP/2: %r" % fields)

s.certificate("rpc")
key, certificate = (open(s.dir + "/rpc" + end, "rb").read() for end in (".key", ".crt"))
server = grpc.server(ThreadPoolExecutor(2), [grpc.method_handlers_generic_handler("till", {
    "echo": grpc.stream_stream_rpc_method_handler(lambda requests, _: requests)})])
s.service("grpc", server.add_insecure_port(IP + ":0"))
s.service("grpcs", server.add_secure_port(IP + ":0", grpc.ssl_server_credentials([(key, certificate)])))
s.service("h2c", server.add_insecure_port(IP + ":0"), appProtocol="kubernetes.io/h2c")
server.start()


def call(channel, method, *messages):
    try:
        return list(channel.stream_stream("/till/" + method)(iter(messages), timeout=60))
    except grpc.RpcError as error:
        return error.details()


for name in ("grpc", "grpcs", "h2c"):
    s.ingress(name, name, {} if name == "h2c" else {"backend-protocol": name.upper()})
    with grpc.insecure_channel(IP + ":80", [("grpc.default_authority", name), ("grpc.enable_http_proxy", 0)]) as channel:
        s.until(name + " answers", lambda: call(channel, "echo", b"a") == [b"a"])
        check(call(channel, "echo", *[data[:1 << 20]] * 3) == [data[:1 << 20]] * 3, "streams both ways")
        check(call(channel, "none", b"a") == "Method not found!", "and tells its errors")
server.stop(0)

tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(s.dir + "/rpc.crt", s.dir + "/rpc.key")
s.pod("secure", tls=tls)
s.ingress("secure", "secure", {"backend-protocol": "HTTPS"})
s.serves("secure")

s.certificate("proxy")
tls.verify_mode = ssl.CERT_REQUIRED
tls.load_verify_locations(s.dir + "/proxy.crt")
s.pod("mutual", tls=tls)
own = {"tls" + end: open(s.dir + "/proxy" + end).read() for end in (".key", ".crt")}
s.secret("trust", {"ca.crt": certificate.decode(), **own})
s.secret("nameless", {"ca.crt": certificate.decode()})
for name, secret, server_name in ("mutual", "trust", "rpc"), ("misnamed", "trust", "other"), ("nameless", "nameless", "rpc"):
    s.ingress(name, "mutual", {"backend-protocol": "HTTPS", "proxy-ssl-verify": "on", "proxy-ssl-secret": "default/" + secret, "proxy-ssl-name": server_name})
s.serves("mutual")
s.serves("misnamed", status=502)
s.serves("nameless", status=502)
s.secret("trust", {"ca.crt": own["tls.crt"], **own})
s.serves("mutual", status=502)

if sh("ip", "addr", "add", "fd00:7::2/64", "dev", "eth0", "nodad", check=False).returncode == 0:
    s.service("six", Pod("six", address="fd00:7::2").port, address="fd00:7::2")
    s.ingress("six", "six")
    s.serves("six")
else:
    print("skipped: this kernel has no IPv6")

kept, cut = s.secure("shop"), select.poll()
ask("shop", over=kept)
crowd = [socket.create_connection(("127.0.0.1", 443)) for _ in range(1400)]
hello = client_hello("shop")
for one in crowd:
    with contextlib.suppress(OSError):
        one.sendall(hello)
for c in crowd:
    cut.register(c, select.POLLRDHUP)
check(ask("shop", over=s.secure("shop")).status == 200 and cut.poll(20000), "an address with too many connections loses some")
check(ask("shop", over=kept).status == 200, "and others lose none")
done()
