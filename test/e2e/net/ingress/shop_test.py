#!/usr/bin/env python3
"""A shop without a browser: TLS and WebSockets into two nodes, while a rolling update moves its pods from one to the other."""
from shop import *
sys.path.insert(1, os.path.dirname(os.path.abspath(__file__)) + "/../../storage/claims")
from machines import Agent, Switch

# Pages at 8080. At 8081 a WebSocket that says its pod's name and then gives back what it gets. It ends as a good server does.
SERVER = r"""
mkdir /w; hostname >/w/index.html
cat >/socket <<'END'
while read -r line && [ ${#line} -gt 1 ]; do :; done
printf 'HTTP/1.1 101 X\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n'; hostname; exec cat
END
httpd -f -p 8080 -h /w & pages=$!
nc -ll -p 8081 -e sh /socket & sockets=$!
trap 'sleep 1; kill $pages $sockets; while netstat -tn | grep -q ESTABLISHED; do sleep 0.1; done; exit' TERM
wait
"""
DOORS = IP, "10.98.7.12"

s = Shop()
Agent(s, Switch(s), 2, "--images-dir", IMAGES)


def on(node):
    return {"spec": {"template": {"spec": {"nodeSelector": {"kubernetes.io/hostname": node}, "terminationGracePeriodSeconds": 300}}}}


s.deploy("web", SERVER, replicas=0, readinessProbe={"tcpSocket": {"port": 8081}, "periodSeconds": 1})
s.patch(DEPLOYMENTS + "/web", on("node-2"))
s.patch(DEPLOYMENTS + "/web", {"spec": {"replicas": 2}})
for name, port in ("pages", 8080), ("sockets", 8081):
    s.must("POST", CORE + "services", {"metadata": {"name": name}, "spec": {"selector": {"app": "web"}, "ports": [{"port": 80, "targetPort": port}]}})
certificate = s.certificate("shop")
s.ingress("shop", "pages", tls=[{"secretName": "shop"}])
s.ingress("sockets", "sockets", {"proxy-read-timeout": "600"}, host="shop", path="/socket")


def connect(door):
    connection = s.secure("shop", door)
    if connection.sock.getpeercert(True) != certificate:
        raise OSError("another certificate")
    return connection


def page(connection):
    """The pod that has served it."""
    answer = ask("shop", over=connection)
    if answer.status != 200:
        raise OSError("status %d" % answer.status)
    return answer.text.decode().strip()


class WebSocket:
    def __init__(self, door):
        self.line = connect(door).sock.makefile("rwb")
        self.say(b"GET /socket HTTP/1.1\r\nHost: shop\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n")
        head = b"".join(iter(lambda: self.line.readline().strip(), b""))
        if b" 101 " not in head:
            raise OSError(head)
        self.pod = self.line.readline().decode().strip()

    def say(self, data):
        self.line.write(data)
        self.line.flush()

    def echo(self):
        self.say(b"ping\n")
        if self.line.readline() != b"ping\n":
            raise OSError("no echo")
        return self.pod


def served_by(door):
    try:
        return {page(connect(door)) for _ in range(4)} & {WebSocket(door).echo() for _ in range(4)}
    except OSError:
        return set()


def pods():
    return {pod["metadata"]["name"] for pod in s.pods("web")}


for door in DOORS:
    s.until("through %s, both pods of the second node serve pages and WebSockets" % door, lambda: len(served_by(door)) == 2)
check(ask("shop").status == 308, "plain HTTP is sent to HTTPS")
old, served, failed, enough = pods(), [], [], threading.Event()
lasting = [WebSocket(door) for door in DOORS]


def load(request):
    while not enough.wait(0.02):
        try:
            served.append(request())
        except OSError as error:
            failed.append(repr(error))


requests = [request for door in DOORS for request in (
    lambda kept=connect(door): page(kept), lambda door=door: page(connect(door)), lambda door=door: WebSocket(door).echo())]
clients = [threading.Thread(target=load, args=[request], daemon=True) for request in requests]
for client in clients:
    client.start()
s.patch(DEPLOYMENTS + "/web", on("node-1"))
for door in DOORS:
    s.until("through %s, two new pods on the first node serve" % door, lambda: len(served_by(door) - old) == 2)
check({one.echo() for one in lasting} <= old, "WebSockets from before go on with their pods")
lasting.clear()
s.until("which end when those are closed", lambda: not old & pods())
enough.set()
for client in clients:
    client.join()
check(not failed and set(served) - old, "none of %d requests has failed: %s" % (len(served), failed[:5]))
done()
