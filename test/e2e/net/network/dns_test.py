#!/usr/bin/env python3
"""The cluster's DNS: stub domains, hosts and rewrites from the ConfigMap; a wrong one; a dead uplink; a killed process."""
import os, struct, sys, threading
sys.path.insert(1, os.path.dirname(os.path.abspath(__file__)) + "/../../security")
from lib import *

A, CNAME, PTR, AAAA = 1, 5, 12, 28
MAP = "/api/v1/namespaces/kube-system/configmaps"


def question(name, kind):
    return b"".join(bytes([len(label)]) + label.encode() for label in name.split(".")) + b"\0" + struct.pack(">HH", kind, 1)


def skip_name(packet, at):
    while 0 < packet[at] < 0xc0:
        at += packet[at] + 1
    return at + (2 if packet[at] else 1)


def ask(name, kind=A, patience=20):
    """(code, [(type, ttl, data)], truncated); None: no answer."""
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as u:
        u.settimeout(patience)
        try:
            u.connect(("10.43.0.10", 53))
            u.send(struct.pack(">6H", 7, 0x100, 1, 0, 0, 0) + question(name, kind))
            packet = u.recv(4096)
        except OSError:
            return None
    at, records = skip_name(packet, 12) + 4, []
    for _ in range(struct.unpack(">H", packet[6:8])[0]):
        at = skip_name(packet, at) + 10
        kind, _, ttl, size = struct.unpack(">HHIH", packet[at - 10:at])
        records.append((kind, ttl, packet[at:at + size]))
        at += size
    return packet[3] & 15, records, bool(packet[2] & 2)


def addresses(name, kind=A, **more):
    answer = ask(name, kind, **more) or (0, [])
    return sorted(socket.inet_ntop(socket.AF_INET if kind == A else socket.AF_INET6, data) for k, _, data in answer[1] if k == kind)


class Upstream:
    """Has one address for every name but "none...". Before each answer it sends two that must not be believed."""

    def __init__(self, family, host, address):
        self.address, self.asked, self.dead = address, [], False
        self.tcp = socket.create_server((host, 5353), family=family)
        self.udp = socket.socket(family, socket.SOCK_DGRAM)
        self.udp.bind((host, 5353))
        for serve in self.serve_udp, self.serve_tcp:
            threading.Thread(target=serve, daemon=True).start()

    def answer(self, id, asked, all, flags=0x8180):
        ttl = 1 if b"brief" in asked else 300
        return id + struct.pack(">5H", flags, 1, len(all), 0, 0) + asked + b"".join(
            b"\xc0\x0c" + struct.pack(">HHIH", A, 1, ttl, 4) + socket.inet_aton(a) for a in all)

    def serve_udp(self):
        while True:
            packet, client = self.udp.recvfrom(512)
            id, asked = packet[:2], packet[12:skip_name(packet, 12) + 4]
            self.asked.append(asked)
            if self.dead:
                continue
            self.udp.sendto(self.answer(bytes([id[0] ^ 1, id[1]]), asked, ["6.6.6.6"]), client)
            self.udp.sendto(self.answer(id, question("other.example", A), ["6.6.6.6"]), client)
            flags = 0x8183 if b"none" in asked else 0x8380 if b"many" in asked else 0x8180
            self.udp.sendto(self.answer(id, asked, [self.address] if flags == 0x8180 else [], flags), client)

    def serve_tcp(self):
        while True:
            with self.tcp.accept()[0] as c:
                packet = c.recv(512)[2:]
                answer = self.answer(packet[:2], packet[12:skip_name(packet, 12) + 4], ["192.0.2.%d" % i for i in range(25)])
                c.sendall(struct.pack(">H", len(answer)) + answer)


def dns_processes():
    found = []
    for entry in glob.glob("/proc/[0-9]*/cmdline"):
        try:
            if ("dns\0lock=" + s.dir).encode() in open(entry, "rb").read():
                found.append(int(entry.split("/")[2]))
        except OSError:
            pass
    return found


s = Server(node=True)
outside, corp = Upstream(socket.AF_INET, "127.0.0.53", "192.0.2.1"), Upstream(socket.AF_INET6, "::1", "192.0.2.2")
s.must("POST", MAP, {"metadata": {"name": "skerry-dns"}, "data": {
    "upstreams": "127.0.0.53:5353",
    "stubDomains": "# the firm's\ncorp.example [::1]:5353",
    "hosts": "192.0.2.9 printer.shop *.tills.shop\n2001:db8::9 printer.shop",
    "rewrites": "api.shop kubernetes.default.svc.cluster.local\n*.old.example *.corp.example"}})
s.must("POST", "/api/v1/namespaces/default/services", {"metadata": {"name": "erp"}, "spec": {"type": "ExternalName", "externalName": "erp.corp.example"}})
s.until("a host of the ConfigMap is answered", lambda: addresses("printer.shop", patience=1) == ["192.0.2.9"])
check(addresses("printer.shop", AAAA) == ["2001:db8::9"] and addresses("a.b.tills.shop") == ["192.0.2.9"], "of both families, and below a *")
check([r[0] for r in ask("9.2.0.192.in-addr.arpa", PTR)[1]] == [PTR], "and in reverse")
check(addresses("api.shop") == ["10.43.0.1"], "a rewrite leads into the cluster")
check(addresses("kube-dns.kube-system.svc.cluster.local") == ["10.43.0.10"], "the DNS has its usual name")
s.until("a node's name resolves", lambda: addresses(s.name) == [IP])
check(s.must("GET", "/api/v1/namespaces/kube-system/services/kube-dns")["spec"]["clusterIP"] == "10.43.0.10", "and its usual Service")
for name in "none.example.org", "taken.example.org":
    s.must("POST", "/api/v1/nodes", {"metadata": {"name": name}, "status": {"addresses": [{"type": "InternalIP", "address": "192.0.2.%d" % len(name)}]}})
s.until("a node's address has a reverse name", lambda: [r[0] for r in ask("17.2.0.192.in-addr.arpa", PTR)[1]] == [PTR])
s.until("a node's name with dots resolves if the upstream denies it", lambda: addresses("none.example.org") == ["192.0.2.16"])
check(addresses("taken.example.org") == ["192.0.2.1"], "but it does not replace the upstream's answer")
for name in "none.example.org", "taken.example.org":
    s.must("DELETE", "/api/v1/nodes/" + name)
TRAEFIK = "traefik.kube-system.svc.cluster.local"
check(ask(TRAEFIK)[0] == 3, "traefik's name is denied while there is no Ingress")
s.must("POST", "/apis/networking.k8s.io/v1/namespaces/default/ingresses", {"metadata": {"name": "web"}, "spec": {"rules": [{"host": "web.shop"}]}})
s.until("then it leads to the node's ingress", lambda: addresses(TRAEFIK) == ["10.42.0.1"])
s.until("which answers there", lambda: socket.socket().connect_ex(("10.42.0.1", 80)) == 0)
s.until("a stub domain is asked of its own server, by IPv6", lambda: addresses("db.corp.example") == ["192.0.2.2"])
s.until("a rewrite leads there", lambda: addresses("db.old.example") == ["192.0.2.2"])
s.until("and so does an ExternalName", lambda: addresses("erp.default.svc.cluster.local") == ["192.0.2.2"])
check(not any(b"corp" in asked for asked in outside.asked), "the other upstream hears nothing of it")
check(addresses("www.example") == addresses("WWW.example") == ["192.0.2.1"], "answers with another id or question are not believed")
check(outside.asked.count(question("www.example", A)) == 1, "the second answer came from the cache")
s.until("a truncated answer is fetched by TCP, and fits 512 bytes as it did", lambda: len(addresses("many.example")) == 25)

s.patch(MAP + "/skerry-dns", {"data": {"hosts": "192.0.2.10 printer.shop\nprinter 192.0.2.11"}})
s.until("wrong settings get an event", lambda: "hosts, line 2" in s.kubectl("get", "events", "-n", "kube-system"))
check(addresses("printer.shop") == ["192.0.2.9"], "and nothing of them counts")

check(addresses("brief.example") == ["192.0.2.1"] and ask("none.example")[0] == 3, "an answer that is good for a second, and a denial")
outside.dead = True
s.until("with packets dropped, the answer is given beyond its time", lambda: outside.asked.count(question("brief.example", A)) > 1 if
        addresses("brief.example") == ["192.0.2.1"] else sys.exit("it was not answered"))
check(ask("new.example")[0] == 2, "what was never known fails")
check(addresses("brief.example") == ["192.0.2.1"] and ask("none.example")[0] == 3, "what was known does not, the upstream given up")
before = set(dns_processes())
s.kill()
s.start()
s.until("Skerry restarts, and another process takes over", lambda: not before & set(dns_processes()))
s.until("with what the first one knew", lambda: addresses("brief.example") == ["192.0.2.1"])
outside.address, outside.dead = "192.0.2.3", False
s.until("the uplink is back: so are new answers", lambda: addresses("brief.example") == ["192.0.2.3"])

killed = dns_processes()
check(len(killed) == 1, "one process serves")
os.kill(killed[0], signal.SIGKILL)
s.until("killed, it comes back with the last good settings",
        lambda: set(dns_processes()) - set(killed) and addresses("printer.shop", patience=1) == ["192.0.2.9"])
s.must("DELETE", MAP + "/skerry-dns")
s.until("without the ConfigMap they are gone", lambda: (ask("printer.shop") or [0])[0] == 5)
done()
