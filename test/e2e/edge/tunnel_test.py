#!/usr/bin/env python3
"""A node behind a real NAT that lets nothing in: all that the server wants of it and its pods comes through the agent's one connection."""
import http.server, os, struct, sys, threading
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [HERE + "/../control/servers", HERE + "/../api/extension"]
from servers import *
import sample_api

KUBECTL = [os.environ.get("TEST_TOOLS", "build/test-tools") + "/bin/kubectl-1.36"]
TUNNEL, SERVICES = "/v1-skerry/tunnel", "/api/v1/namespaces/default/services"
MARK = str(100000 + secrets.randbelow(900000))
lan = Lan()
a = lan.machine().run("server", "--cluster-init")

# ---- a shop: a router with one address outside, and the node behind it
router, node = lan.machine("router"), lan.machine("shop")
node.host = "192.168.77.2"
sh("ip", "-n", node.net_name, "link", "del", "eth0")
sh("ip", "-n", router.net_name, "-batch", "-", input="link add inside type veth peer name eth0 netns %s\naddr add 192.168.77.1/24 dev inside\nlink set inside up\n" % node.net_name)
sh("ip", "-n", node.net_name, "-batch", "-", input="addr add 192.168.77.2/24 dev eth0\nlink set eth0 up\nroute add default via 192.168.77.1\n")
sh(*router.inside, "sh", "-c", "echo 1 > /proc/sys/net/ipv4/ip_forward")
sh(*router.inside, "nft", "add table ip box; add chain ip box out { type nat hook postrouting priority 100; }; add rule ip box out oifname eth0 masquerade;"
   "add chain ip box pass { type filter hook forward priority 0; }; add rule ip box pass iifname eth0 ct state != established drop;"
   "add counter ip box dialled; add rule ip box pass iifname inside tcp flags syn counter name dialled")
sh("ip", "-n", a.net_name, "route", "add", "192.168.77.0/24", "via", router.host)
node.run("agent", "--server", a.url, "--token", a.join_token())


def kubectl(*argv, at=a, **options):
    ended = subprocess.run(at.command(*argv, client=KUBECTL), capture_output=True, timeout=120, **options)
    return (ended.stdout + ended.stderr).decode(errors="replace")


def background(*argv):
    process = subprocess.Popen(a.command(*argv, client=KUBECTL), stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
    atexit.register(process.kill)
    return process


def tunnels(server):
    return int(next(line for line in server.must("GET", "/metrics").splitlines() if line.startswith("skerry_tunnels ")).split()[1])


def connections():
    return len(sh(*node.inside, "ss", "-Htn", "state", "established", "dst", "10.98.7.0/24").stdout.splitlines())


def dialled():
    return json.loads(sh(*router.inside, "nft", "-j", "list", "counter", "ip", "box", "dialled").stdout)["nftables"][1]["counter"]["packets"]


def in_network_of(path, make):
    """What `make` gives, whose sockets are in that namespace."""
    made = []
    def run():
        with open(path) as namespace:
            assert libc.setns(namespace.fileno(), CLONE_NEWNET) == 0
        made.append(make())
    thread = threading.Thread(target=run)
    thread.start()
    thread.join()
    return made[0]


def process_of_pod(mark=MARK):
    for path in glob.glob("/proc/[0-9]*/cmdline"):
        try:
            if open(path).read() == "sleep\0" + mark + "\0":
                return int(path.split("/")[2])
        except OSError:
            pass


class Served(http.server.BaseHTTPRequestHandler):
    """In the pod: a page, bytes without end, and a webhook that refuses."""
    protocol_version, poured = "HTTP/1.1", {}

    def log_message(self, *_):
        pass

    def answer(self, text):
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(text), text))

    def do_GET(self):
        if not self.path.startswith("/endless"):
            return self.answer(b"from the shop")
        self.close_connection = True
        try:
            self.wfile.write(b"HTTP/1.1 200 OK\r\n\r\n")
            while True:
                self.wfile.write(bytes(1 << 16))
                self.poured[self.path] = self.poured.get(self.path, 0) + (1 << 16)
        except OSError:
            del self.poured[self.path]

    def do_POST(self):
        review = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        uid = review.pop("request")["uid"]
        self.answer(json.dumps({**review, "response": {"uid": uid, "allowed": False, "status": {"message": "the shop says no"}}}).encode())


def serve(namespace, port, tls=None):
    server = in_network_of(namespace, lambda: http.server.ThreadingHTTPServer(("0.0.0.0", port), Served))
    if tls:
        server.socket = tls.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    server.handle_error = lambda *_: None
    threading.Thread(target=server.serve_forever, daemon=True).start()


def pod(name, script, container={}, **spec):
    a.must("POST", PODS, {"metadata": {"name": name, "labels": {"app": name}}, "spec": {"nodeName": node.name, "terminationGracePeriodSeconds": 0, **spec, "containers": [
        {"name": "c", "image": "skerry.local/busybox:1", "imagePullPolicy": "IfNotPresent", "command": ["sh", "-c", script], **container}]}})


def running(name):
    return any(c["type"] == "Ready" and c["status"] == "True" for c in a.must("GET", PODS + "/" + name)["status"].get("conditions", []))


def refused_by_webhook(at):
    code, answer = at.admin("POST", MAPS, {"metadata": {"generateName": "m", "labels": {"ask": "shop"}}})
    return code != 201 and "the shop says no" in answer["message"]


lan.until("the node joins", lambda: a.is_ready(node) and tunnels(a) == 1 and a.admin("GET", "/api/v1/namespaces/default/serviceaccounts/default")[0] == 200)
pod("till", "echo open; sleep %s & while read line; do echo heard $line; done; wait" % MARK, {"stdin": True})
pod("host", "exec sleep 9999", {"ports": [{"containerPort": 8081}]}, hostNetwork=True)
a.must("POST", SERVICES, {"metadata": {"name": "till"}, "spec": {"selector": {"app": "till"}, "ports": [
    {"name": name, "port": port} for name, port in (("page", 8080), ("hook", 8443), ("api", 4443))]}})
lan.until("its pods run", lambda: running("till") and running("host") and process_of_pod())
pod_network = "/proc/%d/ns/net" % process_of_pod()
ca, certificate, key = sample_api.make_certificate(a.dir, "till.default.svc")
bundle = base64.b64encode(ca.encode()).decode()
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain(certificate, key)
serve(pod_network, 8080)
serve(pod_network, 8443, tls)
serve("/run/netns/" + node.net_name, 8081)
serve("/run/netns/" + node.net_name, 8082)
front = a.must("GET", "/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication")["data"]
in_network_of(pod_network, lambda: sample_api.SampleApi("0.0.0.0", certificate, key, front["requestheader-client-ca-file"], json.loads(front["requestheader-allowed-names"])))


def dial_node(port):
    with socket.socket() as s:
        s.settimeout(0.3)
        return s.connect_ex((node.host, port))


check(in_network_of("/run/netns/" + a.net_name, lambda: dial_node(10250)) != 0 and in_network_of("/run/netns/" + router.net_name, lambda: poll(lambda: dial_node(10250) == 0)),
      "the node's endpoint listens, and the server cannot dial it")
dialled_before = dialled()

# ---- all that a server wants of a node
check(kubectl("logs", "till") == "open\n", "logs")
follow, attach = background("logs", "-f", "till"), background("attach", "-i", "till")
attach.stdin.write("this\n")
attach.stdin.flush()
check(attach.stdout.readline() == "heard this\n", "attach")
check([follow.stdout.readline() for _ in range(2)] == ["open\n", "heard this\n"], "logs -f")
check(kubectl("exec", "-i", "till", "--", "sh", "-c", "read x; echo $x$x; exit 3", input=b"ab\n") == "abab\ncommand terminated with exit code 3\n", "exec")
large = os.urandom(6 << 20)
with open(a.dir + "/up", "wb") as f:
    f.write(large)
said = kubectl("cp", a.dir + "/up", "till:/large") + kubectl("cp", "till:large", a.dir + "/down")
check(said == "" and open(a.dir + "/down", "rb").read() == large, "cp, there and back " + said)
# Commands that end while their output is still on its way, to readers who take nothing until kubectl has sent a ping.
slow = {size: background("exec", "till", "--", "sh", "-c", "yes | head -c %d" % size) for size in (1 << 20, 3 << 20, 5 << 20, 8 << 20)}
pinged = time.monotonic() + 8
forward = background("port-forward", "--address", a.host, "till", "18080:8080")
forward.stdout.readline()
page = http.client.HTTPConnection(a.host, 18080, timeout=60)
page.request("GET", "/")
check(page.getresponse().read() == b"from the shop", "port-forward")
check(a.admin("GET", NODES + "/shop/proxy/healthz") == (200, "ok"), "nodes/proxy")
check(a.admin("GET", PODS + "/till:8080/proxy/") == (200, "from the shop"), "pods/proxy")
lan.until("services/proxy", lambda: a.admin("GET", SERVICES + "/till:page/proxy/") == (200, "from the shop"))
code, answer = a.admin("GET", PODS + "/till:8099/proxy/")
check(code == 503 and answer["message"].endswith(":8099: connect: connection refused"), "the node tells why a pod is not reached: %s" % answer)
check(a.admin("GET", PODS + "/host:8081/proxy/") == (200, "from the shop"), "a port that a pod on the host's network names")
lan.until("kubectl top", lambda: "till" in kubectl("top", "pods", "--no-headers").split() and kubectl("top", "nodes", "--no-headers").split()[1].endswith("m"))
a.must("POST", "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations", {"metadata": {"name": "shop"}, "webhooks": [{
    "name": "shop.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"], "timeoutSeconds": 30, "objectSelector": {"matchLabels": {"ask": "shop"}},
    "clientConfig": {"service": {"namespace": "default", "name": "till", "port": 8443}, "caBundle": bundle},
    "rules": [{"operations": ["CREATE"], "apiGroups": [""], "apiVersions": ["v1"], "resources": ["configmaps"]}]}]})
check(refused_by_webhook(a) and refused_by_webhook(a), "a webhook in the pod decides")
a.must("POST", "/apis/apiregistration.k8s.io/v1/apiservices", {"metadata": {"name": sample_api.VERSION + "." + sample_api.GROUP}, "spec": {
    "group": sample_api.GROUP, "version": sample_api.VERSION, "groupPriorityMinimum": 2000, "versionPriority": 200, "caBundle": bundle,
    "service": {"namespace": "default", "name": "till", "port": 4443}}})
lan.until("an API server in the pod answers", lambda: a.admin("GET", sample_api.BASE + "/flunders")[0] == 200)

# ---- readers that take nothing
time.sleep(max(0, pinged - time.monotonic()))
lengths = {size: (len(process.stdout.read()), process.wait()) for size, process in slow.items()}
check(all(got == (size, 0) for size, got in lengths.items()), "a slow reader gets the end of a command's output: %s" % lengths)
admin = (a.data + "/server/tls/client-admin.crt", a.data + "/server/tls/client-admin.key")
memory = a.rss_mb(), node.rss_mb()
stalled = [a.connect(admin) for _ in range(4)]
for number, reader in enumerate(stalled):
    reader.sendall(b"GET %s/till:8080/proxy/endless%d HTTP/1.1\r\nHost: a\r\n\r\n" % (PODS.encode(), number))


def all_stand_still():
    before = dict(Served.poured)
    return kubectl("exec", "till", "--", "echo", "on") == "on\n" and len(before) == len(stalled) and Served.poured == before


lan.until("readers that take nothing stop their writers, and nobody else", all_stand_still)
check(a.rss_mb() < memory[0] + 40 and node.rss_mb() < memory[1] + 40, "nor do they fill memory: %s MB, then %s" % (memory, (a.rss_mb(), node.rss_mb())))
for reader in stalled:
    reader.close()
lan.until("when they leave, the pod hears of it", lambda: not Served.poured)
check(connections() == 1 and dialled() == dialled_before, "all that was one connection: %d open, %d more dialled" % (connections(), dialled() - dialled_before))


# ---- what the node does not dial, asked as another server would
def through(to, cert=admin, name="shop"):
    with a.connect(cert) as s:
        s.sendall(b"GET %s/through?node=%s&to=%s&ms=60000 HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: skerry-tunnel\r\n\r\n" % (TUNNEL.encode(), name.encode(), to.encode()))
        return int(s.recv(4096).split()[1])


pod_ip = a.must("GET", PODS + "/till")["status"]["podIP"]
check([through(to) for to in ("", pod_ip + "+8080", node.host + "+8081")] == [101] * 3, "a server gets to the endpoint and the pods")
elsewhere = [node.host + "+8082", "127.0.0.1+8081", "192.168.77.1+8081", pod_ip.rsplit(".", 1)[0] + ".1+8082", pod_ip + "+0", "localhost+8081", "+"]
check([through(to) for to in elsewhere] == [410] * len(elsewhere), "but to nothing else on the machine or in the shop")

# ---- a stolen box
_, _, stolen = a.join("thief")
a.call("POST", NODES, {"metadata": {"name": "thief"}, "status": {"addresses": [{"type": "InternalIP", "address": node.host}]}}, cert=stolen)
check(through("", stolen) == 403 and a.call("GET", TUNNEL, token=a.account_token())[0] == 403 and a.call("GET", TUNNEL)[0] == 401 and
      a.admin("GET", TUNNEL, headers={"Impersonate-User": "system:node:shop", "Impersonate-Group": "system:nodes"})[0] == 403, "only a node has a tunnel, and only servers pass through")


def open_stolen():
    line = http.client.HTTPSConnection(a.host, a.port, context=a.context(stolen), timeout=60)
    line.request("GET", TUNNEL + "?node=shop")
    return line.getresponse()


def ended(answer):
    try:
        return answer.read() == b""
    except (http.client.IncompleteRead, ConnectionError, ssl.SSLError) as error:
        return not getattr(error, "partial", b"")


def say(answer, frames, number=0):
    return a.call("POST", "%s?id=%s&n=%d" % (TUNNEL, answer.headers["Skerry-Tunnel"], number), frames, cert=stolen)[0]


first = open_stolen()
check(first.status == 200 and poll(lambda: tunnels(a) == 2) and kubectl("logs", "--tail=1", "till") == "heard this\n", "a node with another's address takes nothing from it")
second = open_stolen()
check(ended(first) and say(first, b"") == 410, "it was told nothing, and has one tunnel at a time")
check([say(second, b"", number) for number in (0, 0, 1)] == [204] * 3, "a piece that arrives twice does not end a tunnel")
say(second, struct.pack(">BII", 1, 1, 0), 2)
check(ended(second), "it calls nobody through it")

# ---- several servers
b = lan.machine().run("server", *a.joining())
lan.wait_voters(a, 2)
lan.until("a server without the tunnel passes through the one that has it", lambda: kubectl("exec", "till", "--", "echo", "far", at=b) == "far\n")
check(refused_by_webhook(b) and kubectl("exec", "till", "--", "cat", "/large", at=b) == large.decode(errors="replace") and tunnels(b) == 0, "also for webhooks, and with many bytes")
check("connection refused" in b.admin("GET", PODS + "/till:8099/proxy/")[1]["message"], "and hears why not")
lan.until("the nodes are told of both", lambda: b.url in a.kubectl("get", "endpointslice", "kubernetes", "-oyaml"))
pod("late", "exec sleep 1" + MARK)
lan.until("and the node has heard what came after that", lambda: running("late") and process_of_pod("1" + MARK))

# ---- a tunnel dies in silence
lan.cut(router, a)
os.kill(process_of_pod("1" + MARK), signal.SIGKILL)  # news for the server: else the node finds out with its next heartbeat
lan.until("the node opens another, at the other server", lambda: tunnels(b) == 1)
check(tunnels(a) == 1 and kubectl("logs", "--tail=1", "till") == "heard this\n", "the first still believes in the dead one, and finds the way all the same")
lan.heal()
b.kill()
b.start()
lan.until("after a server's crash there is a way again", lambda: all(kubectl("exec", "till", "--", "echo", "back", at=at) == "back\n" for at in (a, b)))
done()
