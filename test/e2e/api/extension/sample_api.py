"""A small API server to stand behind an APIService: the group wardle.example.com/v1alpha1 with flunders, kept in memory.

It believes whoever shows a certificate of the front proxy's authority, and notes for whom that one asks.
"""
import http.server, json, os, queue, socket, ssl, subprocess, threading

GROUP, VERSION = "wardle.example.com", "v1alpha1"
BASE = "/apis/%s/%s" % (GROUP, VERSION)
VERBS = ["create", "delete", "deletecollection", "get", "list", "patch", "update", "watch"]
RESOURCES = {"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": GROUP + "/" + VERSION, "resources": [
    {"name": "flunders", "singularName": "flunder", "namespaced": True, "kind": "Flunder", "shortNames": ["fl"], "verbs": VERBS},
    {"name": "flunders/status", "singularName": "", "namespaced": True, "kind": "Flunder", "verbs": ["get", "update"]}]}
SCHEMA = {"type": "object", "description": "Flunder is a thing of this test's.", "properties": {
    "apiVersion": {"type": "string"}, "kind": {"type": "string"}, "metadata": {"type": "object"},
    "spec": {"type": "object", "properties": {"colour": {"type": "string", "description": "Of what colour it is."}}}},
    "x-kubernetes-group-version-kind": [{"group": GROUP, "version": VERSION, "kind": "Flunder"}]}
PATH = {"get": {"operationId": "readFlunder", "x-kubernetes-action": "get",
                "x-kubernetes-group-version-kind": {"group": GROUP, "version": VERSION, "kind": "Flunder"},
                "responses": {"200": {"description": "OK"}}}}
ITEM = BASE + "/namespaces/{namespace}/flunders/{name}"


def make_certificate(folder, name):
    """(authority as PEM, certificate file, key file) for a server of that name."""
    def run(*argv):
        subprocess.run(("openssl",) + argv, check=True, capture_output=True, cwd=folder)
    key = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes"]
    run("req", "-x509", *key, "-subj", "/CN=sample-ca", "-days", "2", "-keyout", "ca.key", "-out", "ca.crt")
    run("req", *key, "-subj", "/CN=" + name, "-keyout", "tls.key", "-out", "tls.csr")
    with open(os.path.join(folder, "san"), "w") as f:
        f.write("subjectAltName=DNS:" + name)
    run("x509", "-req", "-in", "tls.csr", "-CA", "ca.crt", "-CAkey", "ca.key", "-CAcreateserial", "-days", "2", "-extfile", "san", "-out", "tls.crt")
    with open(os.path.join(folder, "ca.crt")) as f:
        return f.read(), os.path.join(folder, "tls.crt"), os.path.join(folder, "tls.key")


class SampleApi:
    def __init__(self, address, certificate, key, front_proxy_ca, allowed):
        self.objects, self.revision, self.asked, self.watchers = {}, 1, [], []
        self.lock = threading.Lock()
        api = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def setup(self):
                self.request.settimeout(30)
                self.request.do_handshake()
                super().setup()

            def log_message(self, *_):
                pass

            def answer(self, code, body):
                text = json.dumps(body).encode()
                self.send_response(code)
                self.send_header("Content-Type", "application/json")
                self.send_header("Content-Length", str(len(text)))
                self.end_headers()
                self.wfile.write(text)

            def handle_any(self):
                subject = dict(x[0] for x in self.connection.getpeercert()["subject"])
                if subject.get("commonName") not in allowed:
                    return self.answer(401, {"kind": "Status", "apiVersion": "v1", "status": "Failure", "code": 401})
                length = int(self.headers.get("Content-Length") or 0)
                api.serve(self, json.loads(self.rfile.read(length)) if length else None)
            do_GET = do_POST = do_PUT = do_DELETE = do_PATCH = handle_any

        class Server(http.server.ThreadingHTTPServer):
            daemon_threads = True

            def handle_error(self, *_):
                pass

        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, key)
        context.verify_mode = ssl.CERT_REQUIRED
        context.load_verify_locations(cadata=front_proxy_ca)
        self.server = Server((address, 4443), Handler)
        self.server.socket = context.wrap_socket(self.server.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()

    def die(self):
        self.server.shutdown()
        self.server.server_close()

    def serve(self, h, body):
        path, _, query = h.path.partition("?")
        self.asked.append((h.command, path, {k: h.headers.get_all(k) for k in h.headers.keys()}))
        if path == BASE:
            return h.answer(200, RESOURCES)
        if path == "/openapi/v2":
            return h.answer(200, {"swagger": "2.0", "paths": {ITEM: PATH}, "definitions": {"com.example.wardle.v1alpha1.Flunder": SCHEMA}})
        if path == "/openapi/v3":
            return h.answer(200, {"paths": {BASE[1:]: {"serverRelativeURL": "/openapi/v3" + BASE + "?hash=ABC"}}})
        if path == "/openapi/v3" + BASE:
            return h.answer(200, {"openapi": "3.0.0", "info": {"title": "sample", "version": "1"}, "paths": {ITEM: PATH},
                                  "components": {"schemas": {"com.example.wardle.v1alpha1.Flunder": SCHEMA}}})
        parts = path[len(BASE):].strip("/").split("/") if path.startswith(BASE + "/") else []
        ns = parts[1] if parts[:1] == ["namespaces"] else ""
        rest = parts[2:] if ns else parts
        if rest[:1] != ["flunders"]:
            return h.answer(404, self.status(404, "NotFound", "the server could not find the requested resource"))
        if h.headers.get("Upgrade") == "echo":
            return self.echo(h)
        if "watch=" in query:
            return self.watch(h, ns)
        with self.lock:
            self.change(h, ns, rest[1] if len(rest) > 1 else "", body)

    def change(self, h, ns, name, body):
        if h.command == "POST":
            self.revision += 1
            body["metadata"].update({"namespace": ns, "uid": "u%d" % self.revision, "resourceVersion": str(self.revision), "creationTimestamp": "2026-01-01T00:00:00Z"})
            self.objects[ns, body["metadata"]["name"]] = body
            self.tell("ADDED", body)
            return h.answer(201, body)
        if not name:
            items = [o for (n, _), o in sorted(self.objects.items()) if ns in ("", n)]
            if h.command == "DELETE":
                for o in items:
                    del self.objects[o["metadata"]["namespace"], o["metadata"]["name"]]
                    self.tell("DELETED", o)
            return h.answer(200, {"kind": "FlunderList", "apiVersion": GROUP + "/" + VERSION, "metadata": {"resourceVersion": str(self.revision)}, "items": items})
        known = self.objects.get((ns, name))
        if not known:
            return h.answer(404, self.status(404, "NotFound", 'flunders.%s "%s" not found' % (GROUP, name)))
        if h.command == "DELETE":
            del self.objects[ns, name]
            self.tell("DELETED", known)
            return h.answer(200, self.status(200, "", ""))
        h.answer(200, known)

    @staticmethod
    def status(code, reason, message):
        return {"kind": "Status", "apiVersion": "v1", "status": "Success" if code == 200 else "Failure", "reason": reason, "message": message, "code": code}

    def tell(self, what, o):
        for w in self.watchers:
            w.put(json.dumps({"type": what, "object": o}).encode() + b"\n")

    def watch(self, h, ns):
        events = queue.Queue()
        with self.lock:
            self.watchers.append(events)
        h.send_response(200)
        h.send_header("Content-Type", "application/json")
        h.send_header("Transfer-Encoding", "chunked")
        h.end_headers()
        while True:
            event = events.get()
            h.wfile.write(b"%x\r\n%s\r\n" % (len(event), event))

    @staticmethod
    def echo(h):
        h.send_response(101)
        h.send_header("Upgrade", "echo")
        h.send_header("Connection", "Upgrade")
        h.end_headers()
        while data := h.connection.recv(1000):
            h.connection.sendall(data.upper())
        h.close_connection = True
