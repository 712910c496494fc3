#!/usr/bin/python3
"""What only routes of the Gateway API ask of the proxy: retries, time-outs, filters of one backend, names in a pod's certificate, gRPC's errors."""
import collections, grpc, os, sys
from concurrent.futures import ThreadPoolExecutor
sys.path.insert(1, os.path.dirname(os.path.abspath(__file__)) + "/../gateway")
from gates import *

asked, echo = collections.defaultdict(list), Echo.do_GET


def flaky(self):
    """Fails the first times that it is asked under a key."""
    times = asked[self.headers["Key"]]
    times.append(time.monotonic())
    if len(times) > int(self.headers["Fails"] or 0):
        return echo(self)
    self.body()
    how = self.headers["How"]
    self.close_connection = True
    if how.isdigit():
        self.wfile.write(b"HTTP/1.1 %d X\r\nConnection: close\r\nContent-Length: 3\r\n\r\nbad" % int(how))
    elif how != "closes":
        self.wfile.write(b"HTTP/1.1 200 X\r\nContent-Length: 9\r\n\r\nhalf" if how == "stops" else b"")
        self.rfile.read()


def fate(path, fails, how, body=None):
    """The answer, and when the pod was asked."""
    key = secrets.token_hex(8)
    return get(door, "any", path, headers={"Key": key, "Fails": str(fails), "How": how}, body=body), asked[key]


def told(*args):
    answer, times = fate(*args)
    return answer.status, len(times)


def response_header(value):
    return {"type": "ResponseHeaderModifier", "responseHeaderModifier": {"add": [{"name": "Via", "value": value}]}}


def mirror(name, **share):
    return {"type": "RequestMirror", "requestMirror": {"backendRef": to(name), **share}}


Echo.do_GET = Echo.do_POST = flaky
s = Gates()
s.wait_node()
web, every, third = map(s.pod, ("web", "every", "third"))
s.gateway("door")
s.route("routes", "door",
        at("/twice", "web", retry={"codes": [500], "attempts": 2}),
        at("/later", "web", retry={"codes": [500], "attempts": 1, "backoff": "150ms"}),
        at("/never", "web", retry={"codes": [500], "attempts": 5, "backoff": "1h"}, timeouts={"request": "200ms"}),
        at("/hasty", "web", retry={"attempts": 2}, timeouts={"backendRequest": "200ms"}),
        at("/socket", "web", timeouts={"request": "200ms"}),
        at("/split", to("web", filters=[response_header("backend")]), to("missing"), filters=[response_header("route")]),
        at("/copied", "web", filters=[mirror("every"), mirror("third", fraction={"numerator": 1, "denominator": 3})]),
        at("/session", "every", "third", sessionPersistence={"type": "Header", "sessionName": "Cart"}))
door = s.cluster_address("door")
s.answers(door, "any", "/twice", "web")
s.until("all pods are known", lambda: {get(door, "any", "/session").said.get("pod") for _ in range(2)} == {"every", "third"})

check([told("/twice", *case) for case in ((2, "500"), (3, "500"), (1, "503"), (2, "closes"), (3, "closes"))] ==
      [(200, 3), (500, 3), (503, 1), (200, 3), (502, 3)], "a request is repeated as often as its route says, and for what it says")
data = os.urandom(100_000)
answer, times = fate("/later", 1, "500", data)
check(answer.said["sum"] == hashlib.md5(data).hexdigest() and times[1] - times[0] > 0.1, "with its body, after the back-off")
check(told("/twice", 1, "500", data * 2) == (500, 1), "unless that is too large to keep")
check(told("/never", 9, "500")[0] == 504, "the request's time-out ends a back-off")
s.until("an attempt that is late is repeated", lambda: told("/hasty", 2, "hangs") == (200, 3))
check(told("/hasty", 9, "hangs")[0] == 504, "and the last is answered with 504")
s.until("an answer that stops halfway is cut off, not repeated", lambda: told("/hasty", 1, "stops") == (0, 1))


def outlives_time_out():
    with socket.create_connection((door, 80), timeout=60) as c, c.makefile("rb") as reader:
        c.sendall(b"GET /socket HTTP/1.1\r\nHost: any\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
        if b" 101 " not in b"".join(iter(lambda: reader.readline().strip(), b"")) or told("/socket", 1, "hangs")[0] != 504:
            return False
        c.sendall(b"ping\n")
        return reader.readline() == b"ping\n"


s.until("an open WebSocket has no such time-out", outlives_time_out)
answers = [get(door, "any", "/split") for _ in range(2)]
check(sorted((a.status, a.headers.get_all("Via")) for a in answers) == [(200, ["backend", "route"]), (500, ["route"])],
      "a backend has its own filters, and a missing one its share of errors")
for _ in range(9):
    get(door, "any", "/copied", body=b"abc")
s.until("each mirror gets its fraction", lambda: [pod.seen.count(("/copied", 3)) for pod in (every, third)] == [9, 3])
first = get(door, "any", "/session")
check({get(door, "any", "/session", headers={"Cart": first.headers["Cart"]}).said["pod"] for _ in range(4)} == {first.said["pod"]}, "a header keeps a session")

base = s.dir + "/named"
sh("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=subject", "-keyout", base + ".key",
   "-out", base + ".crt", "-addext", "subjectAltName=DNS:inner.example,URI:spiffe://shop/till")
tls, greeted = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER), set()
tls.load_cert_chain(base + ".crt", base + ".key")
tls.sni_callback = lambda _, name, __: greeted.add(name)
s.pod("safe", tls=tls)
s.must("POST", CORE + "configmaps", {"metadata": {"name": "ca"}, "data": {"ca.crt": open(base + ".crt").read()}})
s.make("BackendTLSPolicy", "safe", targetRefs=[{"group": "", "kind": "Service", "name": "safe"}],
       validation={"hostname": "sni.example", "caCertificateRefs": [{"group": "", "kind": "ConfigMap", "name": "ca"}]})
s.route("safe", "door", at("/safe", "safe"))
s.answers(door, "any", "/safe", 502)
for kind, name, status in (("URI", "spiffe://shop/till", 200), ("URI", "spiffe://shop/til", 502), ("Hostname", "inner.example", 200), ("Hostname", "subject", 502)):
    s.patch(path_of("BackendTLSPolicy", "safe"), {"spec": {"validation": {"subjectAltNames": [{"type": kind, kind.lower(): name}]}}})
    s.until("%d where the pod has to be %s" % (status, name), lambda: get(door, "any", "/safe").status == status)
check(greeted == {"sni.example"}, "and it is always greeted by the policy's host name")

server = grpc.server(ThreadPoolExecutor(2), [grpc.method_handlers_generic_handler("till", {"echo": grpc.unary_unary_rpc_method_handler(lambda request, _: request)})])
s.service("rpc", server.add_insecure_port(IP + ":0"))
server.start()
s.route("calls", "door", *({"matches": [{"method": {"service": "till", "method": method}}], "backendRefs": [to(backend)]}
                           for method, backend in (("echo", "rpc"), ("lost", "missing"))), kind="GRPCRoute", hostnames=["rpc"])


def call(method):
    try:
        return channel.unary_unary("/till/" + method)(b"a", timeout=60)
    except grpc.RpcError as error:
        return error.code().name


with grpc.insecure_channel(door + ":80", [("grpc.default_authority", "rpc"), ("grpc.enable_http_proxy", 0)]) as channel:
    s.until("a call is answered", lambda: call("echo") == b"a")
    check([call("lost"), call("other")] == ["UNAVAILABLE", "UNIMPLEMENTED"], "the proxy's own errors are gRPC's")
server.stop(0)

alive, dead = Pod("alive"), Pod("dead")
sh("nft", "add table inet dead; add chain inet dead in { type filter hook input priority 0; }; add rule inet dead in tcp dport %d drop" % dead.port)
s.service("half", alive.port, dead.port)
s.route("half", "door", at("/", "half", timeouts={"request": "1s"}), hostnames=["half"])
s.answers(door, "half", "/", 504)
s.until("a pod that is not reached within a route's time-out is passed over", lambda: all(get(door, "half").status == 200 for _ in range(6)))
done()
