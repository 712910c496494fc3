"""A site's end of the protocol, with no cluster behind it. It checks certificates and digests, but not an order's signature."""
import base64, collections, gzip, hashlib, json, secrets, socket, ssl

CHUNK, AT_ONCE = 16384, 8
RULES = gzip.compress(b'{"version":"v1.36.0"}')


class Refused(Exception):
    pass


def frame(kind, body=b""):
    return kind + len(body).to_bytes(3, "big") + body


def trust(hub):
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.load_verify_locations(cadata=hub.call("GET", "/card", port=7443)[1]["authority"])
    return context


class Simulated:
    def __init__(self, context, name, token=""):
        self.context, self.name, self.token, self.key = context, name, token.rpartition(":")[2], secrets.token_hex(32)
        self.files, self.said, self.order, self.socket = {}, {}, {}, None
        self.inventory_answer = None

    def connect(self, query="", facts=frame(b"u", RULES)):
        plain = socket.create_connection(("127.0.0.1", 7443), timeout=120)
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket = self.context.wrap_socket(plain, server_hostname="hub.skerry.invalid")
        self.socket.sendall(f"GET /visit?site={self.name}&nonce={secrets.token_hex(16)}{query} HTTP/1.1\r\nHost: hub\r\nSite-Key: {self.key}\r\n"
                            f"Site-Token: {self.token}\r\nConnection: Upgrade\r\nUpgrade: skerry-fleet/1\r\n\r\n".encode())
        head, _, self.input = self.socket.recv(CHUNK).partition(b"\r\n\r\n")
        if b" 101 " not in head[:13]:
            raise Refused((head[9:13] + self.input).decode())
        self.socket.sendall(facts + frame(b"r", json.dumps(self.said).encode()))
        return self

    def report(self, **said):
        self.said.update(said)
        self.socket.sendall(frame(b"r", json.dumps(self.said).encode()))

    def send_inventory(self, report):
        """Returns the hub's answer. The site must have connected with "&features=inventory"."""
        self.inventory_answer = None
        self.socket.sendall(frame(b"i", report))
        while self.inventory_answer is None:
            self.read()
        return self.inventory_answer

    def want(self, application, path, offset=0):
        return frame(b"w", f"{self.order['sequence']}\n{application}\n{path}\n{offset}".encode())

    def read(self):
        """Waits for the hub to say something, and acts on it."""
        more = self.socket.recv(CHUNK)
        if not more:
            raise Refused("closed")
        self.input += more
        while len(self.input) >= (end := 4 + int.from_bytes(self.input[1:4], "big")):
            kind, body, self.input = self.input[:1], self.input[4:end], self.input[end:]
            if kind == b"X":
                raise Refused(body.decode())
            if kind == b"I":
                self.inventory_answer = json.loads(body)
            if kind == b"O":
                self.take_order(json.loads(base64.urlsafe_b64decode(body.split(b".")[1] + b"==")))
            if kind == b"C":
                self.take_chunk(gzip.decompress(body))

    def follow(self, revision):
        while self.said.get("revision") != revision:
            self.read()
        return self

    def take_order(self, order):
        self.order, self.missing, self.asked, self.part = order, collections.deque(), [], b""
        if order["tree"] not in ("", self.said.get("tree")):
            self.need("", "", order["tree"], order["size"])
            self.go_on()

    def need(self, application, path, digest, size):
        if digest not in self.files:
            self.missing += [(application, path, offset, digest, size) for offset in range(0, size or 1, CHUNK)]

    def take_chunk(self, chunk):
        application, path, _, digest, size = self.asked.pop(0)
        self.part += chunk
        if len(self.part) == size:
            assert hashlib.sha256(self.part).hexdigest() == digest
            self.files[digest], self.part = self.part.decode(), b""
            for line in [] if path else self.files[digest].splitlines():
                inner, length, name = line.split(" ", 2)
                self.need(application or name, application and name, inner, int(length))
        self.go_on()

    def go_on(self):
        wants = b""
        while self.missing and len(self.asked) < AT_ONCE:
            self.asked.append(self.missing.popleft())
            wants += self.want(*self.asked[-1][:3])
        if wants:
            self.socket.sendall(wants)
        if not self.asked:
            self.report(tree=self.order["tree"], revision=self.order["revision"], health="Healthy")
