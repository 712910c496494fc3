#!/usr/bin/env python3
"""TCP and UDP at the proxy's own ports: weights, back-pressure, flows, and ports that come and go."""
import collections, contextlib, resource
from gates import *

resource.setrlimit(resource.RLIMIT_NOFILE, (1024, 1024))  # so the proxy has room for 512 sockets
s = Gates("--ingress-proxy-protocol-from=127.0.0.2")
s.wait_node()
pods = {name: s.pod(name) for name in ("much", "little")}


def udp_pod(name):
    sock = socket.socket(type=socket.SOCK_DGRAM)
    sock.bind((IP, 0))

    def answer():
        while True:
            data, sender = sock.recvfrom(1 << 16)
            sock.sendto(b"%s %d %d" % (name.encode(), sender[1], len(data)), sender)
    threading.Thread(target=answer, daemon=True).start()
    s.must("POST", SLICES, {"metadata": {"name": name, "labels": {"kubernetes.io/service-name": "names"}}, "addressType": "IPv4",
                            "ports": [{"port": sock.getsockname()[1], "protocol": "UDP"}], "endpoints": [{"addresses": [IP]}]})


def flow(to="127.0.0.1"):
    """Connected, so it takes answers only from the address it has asked."""
    sock = socket.socket(socket.AF_INET6 if ":" in to else socket.AF_INET, socket.SOCK_DGRAM)
    sock.bind(("::1" if ":" in to else "127.0.0.1", 0))
    sock.connect((to, ports["UDP"]))
    return sock


def said(sock, data=b"?", patience=60):
    sock.settimeout(patience)
    try:
        sock.send(data)
        return sock.recv(100).decode().split()
    except OSError:
        return [None]


def connect(**how):
    return http.client.HTTPConnection("127.0.0.1", ports["TCP"], timeout=60, **how)


SLICES = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices"
s.must("POST", CORE + "services", {"metadata": {"name": "names"}, "spec": {"ports": [{"port": 80, "protocol": "UDP"}]}})
udp_pod("a")
udp_pod("b")
s.gateway("streams", listener("tcp", "TCP", 7000), listener("udp", "UDP", 7001))
s.route("tcp", "streams", {"backendRefs": [to("much", weight=6), to("little", weight=2), to("missing", weight=2)]}, kind="TCPRoute", section="tcp")
s.route("udp", "streams", {"backendRefs": [to("names")]}, kind="UDPRoute", section="udp")
s.address("streams")
ports = {one["protocol"]: one["nodePort"] for one in s.must("GET", CORE + "services/gateway-streams")["spec"]["ports"]}
for name in "ab":
    s.until("a new flow gets to pod " + name, lambda: said(flow(), patience=1)[0] == name)
for name in pods:
    s.until("a connection gets to " + name, lambda: ask("any", over=connect()).said.get("pod") == name)

got = collections.Counter(ask("any", over=connect()).said.get("pod") for _ in range(100))
check(57 <= got["much"] <= 63 and 17 <= got[None] <= 23, "connections are shared by weight, and a missing backend's are refused")


def served(first=b"", **how):
    def attempt():
        connection = connect(**how)
        with contextlib.suppress(OSError):
            connection.send(first)
            return ask("any", over=connection).status == 200 and connection
    return s.until("a connection is served", attempt)


served(b"PROXY TCP4 203.0.113.5 198.51.100.1 5000 7000\r\n", source_address=("127.0.0.2", 0))  # also without any Ingress
kept, body = served(), os.urandom(8 << 20)
check(ask("any", body=body, over=kept).said["sum"] == hashlib.md5(body).hexdigest(), "much passes unchanged")

one = flow()
first = said(one)
check([said(one, bytes(size)) for size in (0, 60000)] == [first[:2] + ["0"], first[:2] + ["60000"]], "a flow stays with its pod, and datagrams whole")
check(said(flow("127.0.0.7"))[0], "the answer comes from the address that was asked")
if os.path.exists("/proc/net/if_inet6"):
    check(said(flow("::1"))[0], "also to a client of IPv6")
else:
    print("skipped: this kernel has no IPv6")
s.must("DELETE", SLICES + "/" + first[0])
s.until("a flow leaves a pod that is gone", lambda: said(one, patience=1)[0] not in (first[0], None))

early = said(one := flow())
check(all(said(flow("127.1.%d.%d" % divmod(i, 250)), patience=20)[0] for i in range(700)), "more flows than there is room for are all answered")
check(said(one)[1] != early[1], "the oldest have made room")
check(ask("any", over=kept).status == 200, "and no connection has")

s.patch(path_of("Gateway", "streams"), {"spec": {"listeners": [listener("udp", "UDP", 7001)]}})
s.until("a port closes with its listener", lambda: socket.socket().connect_ex(("127.0.0.1", ports["TCP"])) != 0)
check(ask("any", over=kept).status == 200 and said(one)[0], "its connections go on, and so does the other port")
s.must("DELETE", path_of("Gateway", "streams"))
s.until("the last port closes", lambda: not sh("ss", "-Hlun", "sport = :%d" % ports["UDP"]).stdout)
done()
