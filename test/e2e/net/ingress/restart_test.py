#!/usr/bin/python3
"""Ingresses and Gateways serve through restarts, crashes and upgrades of Skerry, under load and without one failure.

STOPPED_SECONDS (default 5) is how long Skerry stays stopped."""
import collections
import http.client
import json
import os
import re
import shutil
import signal
import socket
import ssl
import threading
import time
from concurrent.futures import ThreadPoolExecutor

import grpc

from e2e.net.gateway.gates import Gates, at, listener, to
from lib.versions import other_version
from shop import CORE, IP, SKERRY, Pod, ask, check, done, sh

s = Gates("--ingress-access-log", "--upgrade-soak=1s")
proxies = s.proxies
successes, failures, over, clients = collections.Counter(), [], threading.Event(), {}


def client(name, request):
    """Repeats a request, which must return True. No client retries."""
    def run():
        while not over.wait(0.01):
            try:
                result = request()
            except Exception as error:
                result = error
            if result is True:
                successes[name] += 1
            else:
                failures.append((name, repr(result)))
    clients[name] = threading.Thread(target=run, daemon=True)
    clients[name].start()


def post(connection, host="shop", path="/", body=b"order"):
    connection.request("POST" if body else "GET", path, body, {"Host": host})
    response = connection.getresponse()
    response.read()
    return response.status == 200 or response.status


def post_once(connection, **options):
    try:
        return post(connection, **options)
    finally:
        connection.close()


def plain(address=IP, port=80):
    return http.client.HTTPConnection(address, port, timeout=60)


class Secure(http.client.HTTPConnection):
    """Verifies the certificate of the Secret, also when it reconnects."""

    def __init__(self):
        super().__init__("shop")

    def connect(self):
        self.sock = trust.wrap_socket(socket.create_connection((IP, 443), timeout=60), server_hostname="shop")


def websocket(connection):
    connection.request("GET", "/socket", None, {"Host": "shop", "Connection": "upgrade", "Upgrade": "websocket"})
    head = b""
    while not head.endswith(b"\r\n\r\n"):
        head += connection.sock.recv(1) or b"closed\r\n\r\n"
    assert head.startswith(b"HTTP/1.1 101"), head
    return connection.sock


def echoes(sock):
    try:
        sock.sendall(b"x")
        return sock.recv(1) == b"x"
    except ConnectionError:
        return False


def survives(what):
    """Waits until each client has made progress."""
    before = successes.copy()
    s.until("all clients go on after " + what, lambda: failures or all(successes[name] >= before[name] + 10 for name in clients))
    check(not failures, "no request fails through %s: %s" % (what, collections.Counter(failures).most_common(5)))
    failures.clear()


def takes_updates(host):
    s.ingress(host, "web")
    s.serves(host)


def counted():
    return sum(s.must("GET", "/api/v1/nodes/node-1/proxy/stats/requests?service=default/counted&seconds=600")["byClass"])


def replace_executable():
    shutil.copy(installed, installed + ".new")
    os.rename(installed + ".new", installed)
    s.stop()
    s.start()


s.wait_node()
check(proxies() == [], "without an Ingress there is no proxy process")
s.stop()
installed = s.argv[0] = other_version("0.7.0")
s.start()

s.pod("web")
s.pod("counted")
s.certificate("shop")
trust = ssl.create_default_context(cafile=s.dir + "/shop.crt")
s.ingress("shop", "web", {"ssl-redirect": "false"}, tls=[{"hosts": ["shop"], "secretName": "shop"}])
s.ingress("counted", "counted")
s.deploy("real", "mkdir /tmp/www; echo hello >/tmp/www/index.html; exec httpd -f -p 8080 -h /tmp/www",
         readinessProbe={"tcpSocket": {"port": 8080}, "periodSeconds": 1})
s.must("POST", CORE + "services", {"metadata": {"name": "real"}, "spec": {"selector": {"app": "real"}, "ports": [{"port": 80, "targetPort": 8080}]}})
s.ingress("real", "real")

rpc_server = grpc.server(ThreadPoolExecutor(4), [grpc.method_handlers_generic_handler("till", {
    "echo": grpc.stream_stream_rpc_method_handler(lambda requests, _: requests)})])
s.service("rpc", rpc_server.add_insecure_port(IP + ":0"), appProtocol="kubernetes.io/h2c")
rpc_server.start()
s.ingress("rpc", "rpc")

udp_pod = socket.socket(type=socket.SOCK_DGRAM)
udp_pod.bind((IP, 0))
threading.Thread(target=lambda: [udp_pod.sendto(*udp_pod.recvfrom(100)) for _ in iter(int, 1)], daemon=True).start()
s.must("POST", CORE + "services", {"metadata": {"name": "udp"}, "spec": {"ports": [{"port": 80, "protocol": "UDP"}]}})
s.must("POST", "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices", {
    "metadata": {"name": "udp", "labels": {"kubernetes.io/service-name": "udp"}}, "addressType": "IPv4",
    "ports": [{"port": udp_pod.getsockname()[1], "protocol": "UDP"}], "endpoints": [{"addresses": [IP]}]})
s.gateway("gate", listener("http", port=8080), listener("tcp", "TCP", 7000), listener("udp", "UDP", 7001))
s.route("http", "gate", at("/", "web"), section="http")
s.route("tcp", "gate", {"backendRefs": [to("web")]}, kind="TCPRoute", section="tcp")
s.route("udp", "gate", {"backendRefs": [to("udp")]}, kind="UDPRoute", section="udp")
gate = s.cluster_address("gate")


def datagram(timeout=30):
    with socket.socket(type=socket.SOCK_DGRAM) as sock:
        sock.settimeout(timeout)
        sock.connect((gate, 7001))
        try:
            return echoes(sock)
        except (TimeoutError, PermissionError):  # The kernel refuses the send while the Service has no endpoints.
            return False


for name in "shop", "real":
    s.serves(name)
for port in 8080, 7000:
    s.answers(gate, "shop", "/", "web", port=port)
s.until("the UDP port is served", lambda: datagram(1))
s.serves("counted")
[first] = proxies()
with open("/proc/%d/status" % first) as f:
    print("the proxy process has", re.search(r"RssAnon:\s+(.*)", f.read())[1], "of private memory")

channel = grpc.insecure_channel(IP + ":80", [("grpc.default_authority", "rpc"), ("grpc.enable_http_proxy", 0)])
echo = channel.stream_stream("/till/echo")
stream = echo(iter(lambda: None if over.wait(0.01) else b"x", None))
kept, kept_secure, relayed, idle = plain(), Secure(), plain(gate, 7000), plain()
sockets = websocket(plain()), websocket(Secure())
client("keep-alive", lambda: post(kept))
client("keep-alive with TLS", lambda: post(kept_secure))
client("new connections", lambda: post_once(plain()))
client("new TLS connections", lambda: post_once(Secure()))
client("a real pod", lambda: post_once(plain(), host="real", body=None))
client("HTTP/2 requests", lambda: list(echo(iter([b"x"]), timeout=60)) == [b"x"])
client("an HTTP/2 stream", lambda: next(stream, None) == b"x" or over.is_set())
client("WebSockets", lambda: all(map(echoes, sockets)))
client("a Gateway", lambda: post_once(plain(gate, 8080)))
client("a Gateway's TCP connection", lambda: post(relayed))
client("a Gateway's UDP port", datagram)
survives("normal operation")

s.stop()
s.start()
takes_updates("restarted")
survives("a restart")
s.kill()
survives("a crash")
s.start()
takes_updates("crashed")
survives("the start after a crash")
s.stop()
time.sleep(int(os.environ.get("STOPPED_SECONDS", 5)))
survives("a stop")
s.start()
takes_updates("stopped")
survives("the start after a stop")
check(proxies() == [first], "one process has served all along")
check(counted() >= 1, "and has kept its statistics")

moving = s.pod("moving")
s.ingress("moving", "moving")
s.serves("moving")
post(idle)
upgrade = sh(installed, "upgrade", *s.own, "--config", "/dev/null", "--executable", other_version("0.8.0"), "--upgrade-soak=1s", check=False, timeout=300)
check(upgrade.returncode == 0, "the upgrade succeeds: " + upgrade.stdout + upgrade.stderr)
s.wait_ready()
takes_updates("upgraded")
survives("an upgrade")
check(len(proxies()) == 2 and proxies()[0] == first, "one new process serves, and the old one drains: %s" % proxies())
check(os.path.samefile("/proc/%d/exe" % proxies()[1], installed), "the new one runs the new executable")
before = counted()
check(before >= 1 and ask("counted").status == 200 and counted() == before + 1, "the statistics of both are added")

moved = Pod("moved")
s.patch("/apis/discovery.k8s.io/v1/namespaces/default/endpointslices/moving-%d" % moving.port, {"ports": [{"port": moved.port}]})
s.until("a changed endpoint is used", lambda: ask("moving").said.get("pod") == "moved")
takes_updates("later")
last = ask("moving", over=idle)
check(last.said.get("pod") == "moved" and last.getheader("Connection") == "close",
      "an idle connection to the old process gets one more response, from the current endpoint")

over.set()
for thread in clients.values():
    thread.join()
print("%d requests succeeded" % sum(successes.values()))
channel.close()
relayed.close()

held = [sockets[0]]
for number in range(3):
    held.append(websocket(plain()))
    replace_executable()
    takes_updates("replaced-%d" % number)
s.until("the oldest process is ended once the newest serves", lambda: first not in proxies())
found = proxies(), [echoes(sock) for sock in held]
check(len(found[0]) == 4 and found[1] == [False, True, True, True], f"at most three old processes drain: {found}")
for sock in held[2:]:
    sock.close()
for connection in kept, kept_secure:
    connection.close()
s.until("an old process exits with its last connection", lambda: len(proxies()) == 2)

crashed = proxies()[-1]
os.kill(crashed, signal.SIGKILL)
s.until("the proxy process is killed", lambda: crashed not in proxies())
check(post_once(Secure()) is True, "a crashed proxy is replaced, and a new connection waits for that")

with open(s.dir + "/log/skerry-ingress/access.log") as f:
    hosts = {json.loads(line).get("host") for line in f if line.endswith("\n")}
check({"restarted", "upgraded"} <= hosts, "all processes write the access log")
sh(SKERRY, "killall", *s.own)
check(proxies() == [] and not echoes(held[1]) and ask("shop").status == 0, "killall ends the proxy and the one that drains")
rpc_server.stop(0)
done()
