#!/usr/bin/env python3
"""The executable looks names up in the roots of other distributions, from dnsmasq and avahi, and loads nothing from those roots."""
import atexit
import glob
import http.server
import os
import re
import socket
import ssl
import subprocess
import threading

from lib import IP, SKERRY, Net, check, done, inside, libc, new_host, own_mounts, require, sh, temp_dir

ROOTS = os.path.abspath(os.environ.get("TEST_TOOLS", "build/test-tools")) + "/roots"
PROBE = os.environ.get("PROBE", os.path.join(os.path.dirname(SKERRY), "libc-probe"))
ROUTER, DEAD, CLONE_NEWUTS = "10.98.7.1", "10.98.7.9", 0x04000000
NSSWITCH = "passwd: compat systemd\ngroup: compat systemd\nhosts: files mdns4_minimal [NOTFOUND=return] myhostname dns\n"
NOT_FOUND, UNREACHABLE = "Name or service not known", "Temporary failure in name resolution"

scratch = temp_dir()
lan_log = open(scratch + "/lan.log", "a")
net = Net()
lan = new_host(net.name + "-lan")
sh("ip", "link", "set", "gate", "netns", lan.name)
sh("ip", "addr", "add", "fe80::2/64", "dev", "eth0", "nodad")
# avahi renames itself if an address appears while it probes for its name, so all of them exist before it starts.
lan.ip("link set gate addrgenmode none", "link set gate up", "addr add %s/32 dev lo" % DEAD, "addr add %s/24 dev gate" % ROUTER, "addr add fe80::1/64 dev gate nodad")
own_mounts()
assert libc.unshare(CLONE_NEWUTS) == 0
socket.sethostname("till-7")


def write(path, text):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w", newline="") as f:
        f.write(text)
    return path


def start_in_lan(*argv):
    process = subprocess.Popen(["nsenter", "--net=" + lan.path, *argv], stdout=lan_log, stderr=lan_log)
    atexit.register(lambda: (process.kill(), process.wait()))


start_in_lan("dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-hosts", "--local=/#/", "--cname=alias.example,server.example",
             "--host-record=server.example,nas.lan,registry.local,git.corp.local," + ROUTER, "--host-record=both.example,2001:db8::1," + ROUTER,
             *("--host-record=many.example,192.0.2.%d" % i for i in range(50)))
write(scratch + "/avahi.conf", "[server]\nhost-name=raspberrypi\nenable-dbus=no\nallow-interfaces=gate\n")
write(scratch + "/passwd", "avahi:x:0:0::/:/bin/false\n")
write(scratch + "/group", "avahi:x:0:\n")
start_in_lan("unshare", "--mount", "sh", "-ec", 'mount -t tmpfs tmpfs /run; for f in passwd group; do mount --bind "$0/$f" /etc/$f; done; exec "$@"', scratch,
             "env", "LD_LIBRARY_PATH=" + ":".join(glob.glob(ROOTS + "/avahi/**/*-linux-gnu*", recursive=True)), ROOTS + "/avahi/usr/sbin/avahi-daemon",
             "--no-drop-root", "--no-chroot", "--no-rlimits", "-f", scratch + "/avahi.conf")


class Hello(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.send_response(200)
        self.send_header("Content-Length", "5")
        self.end_headers()
        self.wfile.write(b"hello")

    def log_message(self, *_):
        pass


sh("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=lan", "-keyout", scratch + "/key", "-out", scratch + "/crt",
   "-addext", "subjectAltName=DNS:server.example,DNS:raspberrypi.local")
with inside(lan.path):
    web = http.server.ThreadingHTTPServer((ROUTER, 443), Hello)
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(scratch + "/crt", scratch + "/key")
web.socket = tls.wrap_socket(web.socket, server_side=True)
threading.Thread(target=web.serve_forever, daemon=True).start()
# A name server that receives and never answers.
lan.nft("table ip dead { chain in { type filter hook input priority 0; ip daddr %s drop; }; }" % DEAD)


class Root:
    """A shared root with an /etc and a /tmp of this test's own. The programs are in /tmp."""

    def __init__(self, name):
        self.path = ROOTS + "/" + name
        for directory in "etc", "tmp":
            sh("mount", "-t", "tmpfs", "tmpfs", self.path + "/" + directory)
        sh("mount", "-t", "proc", "proc", self.path + "/proc")
        for program, name in (SKERRY, "skerry"), (PROBE, "probe"):
            sh("mount", "--bind", program, write(self.path + "/tmp/" + name, ""))
        self.put("nsswitch.conf", NSSWITCH)
        self.put("resolv.conf", "nameserver %s\n" % ROUTER)

    def put(self, name, text):
        write(self.path + "/etc/" + name, text)

    def probe(self, *argv):
        return sh("chroot", self.path, "/tmp/probe", *argv, timeout=120).stdout

    def resolve(self, name):
        return self.probe("resolve", name).strip()

    def fetch(self, host):
        """The output of kubectl, and the files that it tried to open."""
        trace = scratch + "/trace"
        environment = {"PATH": os.environ["PATH"], "LANG": "de_DE.ISO-8859-1", "OPENSSL_CONF": "/etc/openssl.cnf"}
        ended = sh("strace", "-f", "-o", trace, "-e", "trace=%file", "chroot", self.path, "/tmp/skerry", "kubectl", "--server", "https://" + host, "--token", "x",
                   "get", "--raw", "/hello", env=environment, check=False, timeout=120)
        with open(trace) as f:
            return ended.stdout + ended.stderr, f.read().partition('execve("/tmp/skerry"')[2]


with open(scratch + "/crt") as f:
    certificate = f.read()
roots = {name: Root(name) for name in ("debian11", "debian12", "debian13", "musl")}
root = roots["debian13"]
require("dnsmasq answers", lambda: root.resolve("server.example") == ROUTER)
require("avahi answers for its .local name", lambda: root.resolve("raspberrypi.local").startswith(ROUTER),
        explain=lambda: root.resolve("raspberrypi.local") + "\n" + sh("cat", lan_log.name).stdout)

# The CA bundle is where Debian, RHEL, SUSE and Alpine keep it.
bundles = "ssl/certs/ca-certificates.crt", "pki/tls/certs/ca-bundle.crt", "ssl/ca-bundle.pem", "ssl/cert.pem"
for (name, one), bundle in zip(roots.items(), bundles):
    one.put(bundle, certificate)
    one.put("openssl.cnf", "config_diagnostics = 1\nopenssl_conf = init\n[init]\nproviders = providers\n[providers]\nfips = fips\n[fips]\nactivate = 1\n")
    for host in "server.example", "raspberrypi.local":
        output, opened = one.fetch(host)
        check(output.strip() == "hello", "%s: kubectl reaches %s with the CA in /etc/%s: %s" % (name, host, bundle, output.strip()))
        loaded = re.findall(r'"([^"]*(?:\.so\b|gconv|openssl\.cnf|/locale)[^"]*)"', opened)
        check("/etc/hosts" in opened and not loaded, "%s: it opens no library, locale or openssl.cnf %s" % (name, loaded))
    one.put("passwd", "root:x:0:0::/:/bin/sh\npi:x:1000:1000::/home/pi:/bin/sh\n")
    one.put("group", "root:x:0:\ngpio:x:997:pi\n")
    check([one.probe("user", "pi"), one.probe("group", "gpio"), one.probe("user", "nobody")] == ["1000\n", "997\n", ""], name + ": users and groups come from the files")

for name, expected in [("alias.example", ROUTER), ("SERVER.example.", ROUTER), ("both.example", ROUTER + " 2001:db8::1"), ("registry.local", ROUTER),
                       ("git.corp.local", ROUTER), ("localhost", "::1 127.0.0.1"), ("till-7", IP), ("127.1", "127.0.0.1"), ("fe80::1%eth0", "fe80::1"),
                       ("missing.example", NOT_FOUND), ("missing.local", NOT_FOUND), ("a..b", NOT_FOUND), ("nas", NOT_FOUND)]:
    got = root.resolve(name)
    check(got == expected, "%s is %s" % (name, got))
check(len(root.resolve("many.example").split()) == 50, "a truncated answer is fetched by TCP")

for what, text in [("comments, CRLF and a BOM", "\ufeffnameserver %s  # the router\r\nsearch gone.example lan ; ours\r\n" % ROUTER),
                   ("a link-local server", "domain lan\nnameserver fe80::1%eth0\n"),
                   ("a first server that drops queries", "search gone.example lan\nnameserver %s\nnameserver %s\noptions timeout:30 attempts:5\n" % (DEAD, ROUTER)),
                   ("a first server that is not running", "search lan\nnameserver 127.0.0.1\nnameserver %s\n" % ROUTER),
                   ("TCP only", "search lan\nnameserver %s\noptions use-vc edns0" % ROUTER)]:
    root.put("resolv.conf", text)
    check(root.resolve("nas") == ROUTER, "resolv.conf with " + what)
root.put("resolv.conf", "nameserver %s\noptions timeout:1 attempts:1\n" % DEAD)
check(root.resolve("server.example") == UNREACHABLE, "without a live server the failure is temporary")
os.remove(root.path + "/etc/resolv.conf")
root.put("hosts", "192.0.2.7\tPrinter.shop printer # the old one was server.example\r\n")
check(root.probe("resolve", "printer.shop", "server.example", "till-7").split("\n")[:3] == ["192.0.2.7 ", UNREACHABLE, IP + " "],
      "without resolv.conf, /etc/hosts and the host's own name work")

# What ufw does: it admits the mDNS group and replies to known flows, which an answer to a multicast query is not.
sh("nft", "-f", "-", input="table inet wall { chain in { type filter hook input priority 0; ip daddr 224.0.0.251 accept; udp sport 5353 drop; }; }")
check(root.resolve("raspberrypi.local").startswith(ROUTER), "mDNS works behind a firewall that drops unicast answers")
done()
