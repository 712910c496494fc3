#!/usr/bin/env python3
"""The cluster's DNS beside dnsmasq on the host, with the host's resolv.conf in several forms, without an uplink, and with coredns-custom."""
import atexit
import os
import signal
import socket
import struct
import subprocess
import tempfile

from lib import Net, Server, check, done, new_host, sh

MAPS = "/api/v1/namespaces/kube-system/configmaps"
PODS = "/api/v1/namespaces/default/pods"
SERVFAIL, NXDOMAIN = 2, 3


def ask(name):
    """The last address of the answer, or the response code if there is none."""
    question = b"".join(bytes([len(label)]) + label.encode() for label in name.split(".")) + b"\0\0\1\0\1"
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as s:
        s.settimeout(20)
        try:
            s.connect(("10.43.0.10", 53))
            s.send(struct.pack(">6H", 7, 0x100, 1, 0, 0, 0) + question)
            packet = s.recv(4096)
        except OSError:
            return None
    return socket.inet_ntoa(packet[-4:]) if packet[7] and not packet[3] & 15 else packet[3] & 15


def start_dnsmasq(address, *prefix):
    """It listens on port 53 of all addresses, and answers every name with `address`."""
    process = subprocess.Popen([*prefix, "dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-hosts", "--address=/#/" + address], stderr=subprocess.DEVNULL)
    atexit.register(lambda: (process.kill(), process.wait()))
    return process


def set_resolv_conf(text):
    with open(resolv_conf.name, "w", newline="") as f:
        f.write(text)


net = Net()
lan = new_host(net.name + "-lan")
sh("ip", "link", "set", "gate", "netns", lan.name)
sh("ip", "addr", "add", "fe80::2/64", "dev", "eth0", "nodad")
lan.ip("link set gate up", "addr add 10.98.7.1/24 dev gate", "addr add fe80::1/64 dev gate nodad")
start_dnsmasq("192.0.2.1", "nsenter", "--net=" + lan.path)
resolv_conf = tempfile.NamedTemporaryFile()
set_resolv_conf("nameserver fe80::1%eth0 # the router\r\n")
server = Server("--resolv-conf", resolv_conf.name, node=True, net=False)
server.until("the cluster's DNS answers", lambda: "DNS on " in server.tail(20000) and ask("kubernetes.default.svc.cluster.local") == "10.43.0.1")
server.until("a link-local server with a comment is queried", lambda: ask("a.example") == "192.0.2.1")

local = start_dnsmasq("192.0.2.2")
set_resolv_conf("search lan\nnameserver 127.0.0.1\n")
server.until("dnsmasq gets port 53 after Skerry has started, and the changed file is followed", lambda: ask("b.example") == "192.0.2.2")
server.until("there is a service account", lambda: server.admin("GET", "/api/v1/namespaces/default/serviceaccounts/default")[0] == 200)
server.must("POST", PODS, {"metadata": {"name": "p"}, "spec": {"dnsPolicy": "Default", "terminationGracePeriodSeconds": 0, "containers": [
    {"name": "c", "image": "skerry.local/busybox:1", "command": ["sleep", "1000"]}]}})
server.until("a pod with dnsPolicy Default resolves through the host's 127.0.0.1",
             lambda: "192.0.2.2" in server.kubectl("exec", "p", "--", "nslookup", "-type=a", "c.example."))
check(ask("kubernetes.default.svc.cluster.local.lan") == NXDOMAIN, "a Service's name plus a search domain is denied, although the upstream has a wildcard")

server.must("POST", MAPS, {"metadata": {"name": "skerry-dns"}, "data": {"hosts": "192.0.2.8 till.shop"}})
server.must("POST", MAPS, {"metadata": {"name": "coredns-custom"}, "data": {
    "corp.server": "corp.example:53 {\n  errors\n  cache 30\n  forward . 10.98.7.1\n}\nshop {\n  hosts {\n    192.0.2.9 printer.shop till.shop\n    fallthrough\n  }\n}\n",
    "lan.override": 'template IN A home.lan {\n  match "^[^.]+[.]home[.]lan[.]$"\n  answer "{{ .Name }} 60 IN A 192.0.2.7"\n  fallthrough\n}\n'
                    "rewrite name regex ^[a-z0-9-]+\\.one\\.lan printer.shop\nrewrite name regex ^([a-z]+\\.)+all\\.lan printer.shop\n",
    "api.override": "log\nrewrite name regex (.*)\\.apps\\.example kubernetes.default.svc.cluster.local answer auto\n"}})
server.until("coredns-custom: hosts", lambda: ask("printer.shop") == "192.0.2.9")
check([ask("db.corp.example"), ask("x.apps.example"), ask("till.shop")] == ["192.0.2.1", "10.43.0.1", "192.0.2.8"], "forward and rewrite; skerry-dns takes precedence")
check([ask("nas.home.lan"), ask("a.one.lan"), ask("a.b.all.lan")] == ["192.0.2.7", "192.0.2.9", "192.0.2.9"], "patterns for one label, and for several")
check([ask("git.example.home.lan"), ask("git.example.one.lan")] == ["192.0.2.2"] * 2, "a pattern for one label leaves an outside name plus a search domain to the upstream")
server.until("log gets a warning event", lambda: 'api.override, line 1: "log"' in server.kubectl("get", "events", "-n", "kube-system"))
server.patch(MAPS + "/coredns-custom", {"data": {"corp.server": "shop {\n"}})
server.until("a syntax error gets an event", lambda: "is not closed" in server.kubectl("get", "events", "-n", "kube-system"))
check(ask("printer.shop") == "192.0.2.9", "and the last good settings stay")

local.send_signal(signal.SIGSTOP)
check(ask("new.example.lan") == SERVFAIL, "without an uplink, an outside name fails")
for name in "printer.shop.lan", "db.corp.example.lan", "kubernetes.default.svc.cluster.local.from-dns-config":
    check(ask(name) == NXDOMAIN, name + " is denied, so that a pod goes on to the name itself")
local.send_signal(signal.SIGCONT)

dns_process = int(sh("pgrep", "-f", "^skerry dns lock=" + server.dir).stdout)
os.kill(dns_process, signal.SIGABRT)
server.until("a crash of the DNS process is in Skerry's log", lambda: "E crash: SIGABRT" in server.tail(20000))
server.until("and it starts again while dnsmasq has port 53", lambda: ask("d.example") == "192.0.2.2")
server.must("DELETE", MAPS + "/coredns-custom")
server.until("without coredns-custom its names are gone", lambda: ask("printer.shop") == "192.0.2.2")
done()
