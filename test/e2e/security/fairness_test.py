#!/usr/bin/env python3
"""One client cannot deny service to the others: whatever one address or one tenant has taken, nodes, health checks,
administrators and other tenants are answered. All come from one address here, which is the worst case."""
# Long: it measures latencies under attack. watch_fairness_test.py is the quick form.
# Runs alone: it takes all processors, and judges how long answers take.
import resource, threading
from lib import *

resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
QUICK = 5  # seconds, on a busy machine
MERGE = {"Content-Type": "application/merge-patch+json"}
TABLE = {"Accept": "application/json;as=Table;v=v1;g=meta.k8s.io"}  # as kubectl asks; it takes memory to make
s = Server(limit_mb=256)  # room for 682 connections
places = 682
SMALL_BUFFERS, USUAL_BUFFERS = 16 << 10, 4 << 20


def send_buffers(most):
    with open("/proc/sys/net/ipv4/tcp_wmem", "w") as f:
        f.write("4096 16384 %d" % most)


send_buffers(SMALL_BUFFERS)  # what is not read waits in the server, not in the kernel


def peak():
    """Of the process: what its control group counts has the store's pages on disk in it."""
    with open("/proc/%d/status" % s.process.pid) as f:
        return next(int(line.split()[1]) >> 10 for line in f if line.startswith("VmHWM"))


# ---- a node with a pod and a kubelet, and two tenants
code, identity, node = s.join("n1", [IP])
assert code == 200, identity
with open(s.dir + "/serving.pem", "w") as f:
    f.write(identity["servingCertificate"] + "\n" + identity["servingKey"])
serving = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
serving.load_cert_chain(s.dir + "/serving.pem")


def serve(address, answer, context=None):
    """Somebody who gives each connection to answer(); returns his port."""
    listener = socket.create_server((address, 0), backlog=1000)
    listener.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)

    def one(c):
        try:
            answer(context.wrap_socket(c, server_side=True) if context else c)
        except OSError:
            pass

    def accept():
        while True:
            threading.Thread(target=one, args=(listener.accept()[0],), daemon=True).start()
    threading.Thread(target=accept, daemon=True).start()
    return listener.getsockname()[1]


def log(c):
    """A log that goes on, until its reader has gone."""
    c.recv(65536)
    c.sendall(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n5\r\na log\r\n")
    c.recv(1)


s.call("POST", "/api/v1/nodes", {"metadata": {"name": "n1"}}, cert=node)
s.call("PATCH", "/api/v1/nodes/n1/status", json.dumps({"status": {
    "addresses": [{"type": "InternalIP", "address": IP}], "daemonEndpoints": {"kubeletEndpoint": {"Port": serve(IP, log, serving)}}}}), cert=node, headers=MERGE)
cidr = None
while not cidr:
    cidr = s.must("GET", "/api/v1/nodes/n1")["spec"].get("podCIDR")
pod_address = cidr.rsplit(".", 1)[0] + ".9"
sh("ip", "-n", s.net.name, "addr", "add", pod_address + "/32", "dev", "lo")
tokens = {}
for ns in ("greedy", "modest"):
    s.namespace(ns)
    tokens[ns] = s.account_token(ns, "editor", role="edit")
    s.must("POST", "/api/v1/namespaces/%s/pods" % ns, {"metadata": {"name": "p"}, "spec": {"nodeName": "n1", "containers": [{"name": "c", "image": "x"}]}})
    s.call("PATCH", "/api/v1/namespaces/%s/pods/p/status" % ns, json.dumps({"status": {"podIP": pod_address, "podIPs": [{"ip": pod_address}], "phase": "Running"}}), cert=node, headers=MERGE)
    s.must("POST", "/api/v1/namespaces/%s/configmaps" % ns, {"metadata": {"name": "c"}, "data": {"x": "x" * 100_000}})


# ---- who must not notice
beat = http.client.HTTPSConnection(s.host, s.port, context=s.context(node), timeout=60)  # as agents keep theirs


def heartbeat():
    beat.request("PATCH", "/api/v1/nodes/n1/status", json.dumps({"status": {"phase": str(time.time())}}), MERGE)
    r = beat.getresponse()
    r.read()
    return r.status


heartbeat()
OTHERS = {
    "the node's heartbeat": heartbeat,
    "a new connection of the node": lambda: s.call("GET", "/api/v1/nodes/n1", cert=node)[0],
    "a health check": lambda: s.call("GET", "/readyz")[0],
    "an administrator": lambda: s.admin("GET", "/api/v1/configmaps", headers=TABLE)[0],
    "another tenant": lambda: s.call("GET", "/api/v1/namespaces/modest/configmaps", token=tokens["modest"], headers=TABLE)[0],
    "another tenant's writing": lambda: s.call("PATCH", "/api/v1/namespaces/modest/configmaps/c", json.dumps({"data": {"y": str(time.time())}}),
                                               token=tokens["modest"], headers=MERGE)[0],
}


def answer_to(ask, again_until):
    while True:
        try:
            return ask()
        except (OSError, http.client.HTTPException) as e:
            if ask is heartbeat or time.time() > again_until:
                beat.close()  # connects again
                return repr(e)


def others_are_served(attack, rounds=5, nameless=False):
    """`nameless`: the attacker does not say who he is. Until a new connection from his address has, nobody can tell it
    from his, and it may be cut; then the next one has to be answered in the same time."""
    worst, bad = 0, []
    for _ in range(rounds):
        for who, ask in OTHERS.items():
            began = time.time()
            code = answer_to(ask, began + QUICK if nameless else 0)
            took = time.time() - began
            worst = max(worst, took)
            if code != 200 or took > QUICK:
                bad.append("%s: %s after %.1f s" % (who, code, took))
    check(s.alive() and not bad, "%s: all others are answered, the slowest after %.2f s (%d MB so far)%s" % (attack, worst, peak() if s.alive() else 0, "".join("\n          " + b for b in bad[:6])))


class Attack:
    """`threads` that open connections by open_one(), and keep the last `keep` of them open."""

    def __init__(self, open_one, keep, threads=4):
        self.open_one, self.keep, self.held, self.opened, self.over = open_one, keep // threads, [], 0, False
        self.threads = [threading.Thread(target=self.run, daemon=True) for _ in range(threads)]

    def run(self):
        held = []
        while not self.over:
            try:
                held.append(self.open_one())
            except (OSError, http.client.HTTPException):
                time.sleep(0.001)
            self.opened += 1
            if len(held) > self.keep:
                held.pop(0).close()
        for c in held:
            c.close()

    def __enter__(self):
        for t in self.threads:
            t.start()
        end = time.time() + 60
        while self.opened < self.keep * len(self.threads) and time.time() < end:  # all is taken
            time.sleep(0.05)
        return self

    def __exit__(self, *_):
        self.over = True
        for t in self.threads:
            t.join()


def asks(head, body=b"", read=True):
    """Opens a connection that sends this as the greedy tenant and takes one byte of the answer."""
    def open_one():
        c = s.connect(timeout=10)
        c.sendall(("%s HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer %s\r\nContent-Type: application/json\r\nContent-Length: %d\r\n\r\n" %
                   (head, tokens["greedy"], len(body))).encode() + body)
        if read:
            c.recv(1)
        return c
    return open_one


def half_a_head():
    c = s.connect(timeout=10)
    c.sendall(b"GET /readyz HTTP/1.1\r\nHost:")
    return c


GREEDY = "/api/v1/namespaces/greedy/"
others_are_served("nobody attacks", 1)
with Attack(lambda: socket.create_connection((s.host, s.port), timeout=10), 2 * places):
    others_are_served("connections that say nothing", nameless=True)
with Attack(half_a_head, 2 * places):
    others_are_served("connections with half a request", nameless=True)
with Attack(asks("GET " + GREEDY + "configmaps?watch=1"), 2 * places):
    others_are_served("a tenant with more watches than there is room for")

values = ('{"x":[' + ",".join(["{}"] * 190_000) + "]}").encode()
with Attack(asks("DELETE " + GREEDY + "configmaps/none", values), 30, threads=30):
    others_are_served("a tenant who deletes with large bodies")

# A small request may mean a large object.
MANY = "/api/v1/namespaces/greedy/configmaps/many"
s.must("POST", "/api/v1/namespaces/greedy/configmaps", {"metadata": {"name": "many"}, "data": {"k%05d" % i: "" for i in range(90_000)}})


def again_and_again(method, path, body, headers):
    def open_one():
        s.call(method, path, body, token=tokens["greedy"], headers=headers, raw=True)
        return s.connect()
    return open_one


# Here everything is read. The administrator's list has that large object in it, and through small buffers each 16 KiB
# of it would wait for a round of the attacker's handshakes.
send_buffers(USUAL_BUFFERS)
with Attack(again_and_again("DELETE", GREEDY + "configmaps?dryRun=All", None, {"Accept": "application/vnd.kubernetes.protobuf"}), 40, threads=40):
    others_are_served("a tenant who tries what deleting large objects would do")
with Attack(again_and_again("PATCH", MANY, '{"metadata":{"labels":{"a":"b"}}}', MERGE), 40, threads=40):
    others_are_served("a tenant who patches a large object")
send_buffers(SMALL_BUFFERS)

page = serve(pod_address, lambda c: (c.recv(65536), c.sendall(b"HTTP/1.1 200 OK\r\nContent-Type: text/html\r\nContent-Length: 1900000\r\n\r\n" + b"x" * 1_800_000), c.recv(1)))
with Attack(asks("GET %spods/p:%d/proxy/" % (GREEDY, page), read=False), places // 2, threads=8):
    others_are_served("pages from a tenant's pod that never end")
deaf = serve(pod_address, lambda c: time.sleep(600))
with Attack(asks("POST %spods/p:%d/proxy/" % (GREEDY, deaf), b"x" * 2_900_000, read=False), 200, threads=8):
    others_are_served("bodies for a tenant's pod that does not read")
check(s.alive() and peak() < 200, "the server used at most %d MB of 256" % peak())


def read_log(ns):
    c = s.connect(timeout=10)
    c.sendall(("GET /api/v1/namespaces/%s/pods/p/log?follow=1 HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer %s\r\n\r\n" % (ns, tokens[ns])).encode())
    return c, int(c.recv(12)[9:])


logs = [read_log("greedy") for _ in range(450)]
served = sum(code == 200 for _, code in logs)
check(100 < served < 300 and all(code in (200, 429) for _, code in logs), "of 450 logs that one tenant follows on one node %d are served" % served)
check(read_log("modest")[1] == 200, "so that another one's is, too")
for c, _ in logs:
    c.close()

metrics = s.admin("GET", "/metrics", raw=True)[1].decode()
refused = [line for line in metrics.splitlines() if line.startswith("apiserver_request_total") and 'code="429"' in line]
check(any('verb="DELETE"' in line for line in refused) and any('subresource="log"' in line for line in refused), "/metrics tells what was refused")
check("apiserver_flowcontrol_rejected_requests_total{" in metrics, "under the name that dashboards know")
done()
