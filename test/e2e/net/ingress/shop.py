"""A server with a node, Services whose pods are threads of the test, and their Ingresses."""
import glob, hashlib, http.server, os, signal, sys, threading
sys.path.insert(1, os.path.dirname(os.path.abspath(__file__)) + "/../../control/autoscaling")
from workloads import *

INGRESSES = "/apis/networking.k8s.io/v1/namespaces/%s/ingresses"
NGINX = "nginx.ingress.kubernetes.io/"
FLOOD = 64 << 20


class Echo(http.server.BaseHTTPRequestHandler):
    """Tells what it was asked."""
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def body(self):
        if self.headers["Transfer-Encoding"] != "chunked":
            return self.rfile.read(int(self.headers["Content-Length"] or 0))
        parts = []
        while part := self.rfile.read(int(self.rfile.readline(), 16) + 2)[:-2]:
            parts.append(part)
        return b"".join(parts)

    def do_GET(self):
        body = self.body()
        self.server.seen.append((self.path, len(body)))
        if self.path in ("/raw", "/socket", "/flood", "/silent"):
            self.close_connection = True
            return getattr(self, self.path[1:])(body)
        text = json.dumps({"pod": self.server.name, "path": self.path, "sum": hashlib.md5(body).hexdigest(), "from": self.client_address[1],
                           "headers": {name.lower(): ",".join(self.headers.get_all(name)) for name in self.headers}}).encode()
        status = int(self.headers["Status-Of-" + self.server.name] or 200)
        self.wfile.write(b"HTTP/1.1 %d X\r\nUser: ann\r\nContent-Length: %d\r\n\r\n" % (status, len(text)) + text * (self.command != "HEAD"))

    do_POST = do_HEAD = do_GET

    def raw(self, body):
        self.wfile.write(body)

    def silent(self, _):
        self.rfile.read()

    def socket(self, _):
        self.wfile.write(b"HTTP/1.1 101 X\r\nConnection: upgrade\r\nUpgrade: %s\r\n\r\n" % self.headers.get("Upgrade", "h2c").encode())
        while data := self.rfile.read1():
            self.wfile.write(data)

    def flood(self, _):
        self.wfile.write(b"HTTP/1.0 200 X\r\n\r\n")
        self.connection.settimeout(0.3)
        left = FLOOD
        while left:
            try:
                left -= self.connection.send(bytes(min(left, 1 << 16)))
            except TimeoutError:
                self.server.held_up = True


class Pod(http.server.ThreadingHTTPServer):
    request_queue_size = 512

    def __init__(self, name, tls=None, address=IP):
        self.address_family = socket.AF_INET6 if ":" in address else socket.AF_INET
        super().__init__((address, 0), Echo, bind_and_activate=False)
        self.socket.bind((address, 0))
        self.server_activate()
        self.name, self.seen, self.held_up, self.port = name, [], False, self.socket.getsockname()[1]
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    def handle_error(self, *_):
        pass


class Shop(Cluster):
    def service(self, name, *ports, ns="default", address=IP, **of_port):
        self.must("POST", "/api/v1/namespaces/%s/services" % ns, {"metadata": {"name": name}, "spec": {"ports": [{"port": 80, **of_port}]}})
        for port in ports:
            self.must("POST", "/apis/discovery.k8s.io/v1/namespaces/%s/endpointslices" % ns, {
                "metadata": {"name": "%s-%d" % (name, port), "labels": {"kubernetes.io/service-name": name}},
                "addressType": "IPv6" if ":" in address else "IPv4", "ports": [{"port": port}], "endpoints": [{"addresses": [address]}]})

    def pod(self, name, ns="default", tls=None):
        pod = Pod(name, tls)
        self.service(name, pod.port, ns=ns)
        return pod

    def ingress(self, name, service, notes={}, host=None, path="/", ns="default", **spec):
        """For the host of its name, unless another is given."""
        self.must("POST", INGRESSES % ns, {
            "metadata": {"name": name, "annotations": {key if "/" in key else NGINX + key: value for key, value in notes.items()}},
            "spec": {"rules": [rule(host or name, service, path)], **spec}})

    def secret(self, name, data):
        body = {"metadata": {"name": name}, "stringData": data}
        if self.admin("POST", CORE + "secrets", body)[0] == 409:
            self.must("PUT", CORE + "secrets/" + name, body)

    def certificate(self, name, key=("ec", "-pkeyopt", "ec_paramgen_curve:P-256")):
        """A new one, in the Secret of that name and in files. Returns it as a client sees it."""
        base = self.dir + "/" + name
        sh("openssl", "req", "-x509", "-newkey", *key, "-nodes", "-subj", "/CN=" + name,
           "-keyout", base + ".key", "-out", base + ".crt")
        self.secret(name, {"tls" + end: open(base + end).read() for end in (".key", ".crt")})
        return ssl.PEM_cert_to_DER_cert(open(base + ".crt").read())

    def proxies(self, run_dir="run"):
        """The IDs of the proxy processes of the node with that run directory, the oldest first."""
        found = []
        for path in glob.glob("/proc/[0-9]*/cmdline"):
            try:
                with open(path) as cmdline, open(path.replace("cmdline", "stat")) as stat:
                    if "ready=%s/%s/ready" % (self.dir, run_dir) in cmdline.read().split("\0"):
                        found.append((int(stat.read().split()[21]), int(path.split("/")[2])))
            except (OSError, UnicodeError):
                pass
        return [pid for _, pid in sorted(found)]

    def end_agents_proxy(self):
        """As a reboot does, so that the stopped agent has to start from what is on its disk."""
        [pid] = self.proxies("agent-run")
        os.kill(pid, signal.SIGKILL)
        self.until("the proxy has exited", lambda: not self.proxies("agent-run"))

    def serves(self, host, path="/", status=200):
        self.until("%s%s answers %d" % (host, path, status), lambda: ask(host, path).status == status)

    def secure(self, host, address=IP):
        connection = http.client.HTTPConnection(host)
        connection.sock = self.context().wrap_socket(socket.create_connection((address, 443), timeout=60), server_hostname=host)
        return connection


def rule(host, service, path="/"):
    return {"host": host, "http": {"paths": [{"path": path, "pathType": "ImplementationSpecific",
                                              "backend": {"service": {"name": service, "port": {"number": 80}}}}]}}


def client_hello(name):
    out = ssl.MemoryBIO()
    try:
        ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).wrap_bio(ssl.MemoryBIO(), out, server_hostname=name).do_handshake()
    except ssl.SSLWantReadError:
        return out.read()


class Unanswered:
    status, said = 0, {}


def ask(host, path="/", headers={}, body=None, method=None, over=None):
    """The answer, with .text, and .said: what an Echo has."""
    connection = over or http.client.HTTPConnection(IP, timeout=60)
    try:
        connection.request(method or ("GET" if body is None else "POST"), path, body, {"Host": host, **headers})
        answer = connection.getresponse()
        answer.text = answer.read()
    except (OSError, http.client.HTTPException):
        return Unanswered
    answer.said = json.loads(answer.text) if answer.text.startswith(b"{") else {}
    return answer
