"""A cluster of two nodes for the service mesh. Its pods only sleep: the test opens sockets in their network namespaces."""
import contextlib
import http.client
import http.server
import json
import secrets
import socket
import threading
from collections.abc import Callable
from typing import Any

from . import Host, Lan, Machine, inside
from .server import Server, poll, sh
from .workloads import conditions

Object = dict[str, Any]
LABEL = "istio.io/dataplane-mode"
AUTHORIZATIONS = "/apis/security.istio.io/v1/namespaces/%s/authorizationpolicies"
ECHO_PORT, HTTP_PORT = 7000, 8080


def in_background(function: Callable[..., object], *arguments: object) -> None:
    def run() -> None:
        with contextlib.suppress(OSError):
            function(*arguments)
    threading.Thread(target=run, daemon=True).start()


class Describer(http.server.BaseHTTPRequestHandler):
    """Answers with the pod's name and the request as it has arrived."""
    protocol_version = "HTTP/1.1"

    def do_GET(self) -> None:
        body = json.dumps({"pod": str(self.server), "path": self.path, "headers": dict(self.headers)}).encode()
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(body), body))


class Pod(Host):
    def __init__(self, server: Server, key: str, node: Machine, account: str = "default", app: str = "") -> None:
        self.server, self.node, self.seconds = server, node, str(10**8 + secrets.randbelow(10**8))
        self.ns, self.name = key.split("/")
        self.addresses: list[str] = []
        self.url = f"/api/v1/namespaces/{self.ns}/pods/{self.name}"
        server.admin("POST", f"/api/v1/namespaces/{self.ns}/serviceaccounts", {"metadata": {"name": account}})
        server.must("POST", f"/api/v1/namespaces/{self.ns}/pods", {
            "metadata": {"name": self.name, "labels": {"app": app or self.name, "name": self.name}},
            "spec": {"nodeName": node.name, "serviceAccountName": account, "terminationGracePeriodSeconds": 0,
                     "containers": [{"name": "c", "image": "skerry.local/busybox:1", "command": ["sleep", self.seconds]}]}})

    def __str__(self) -> str:
        return self.name

    def find(self) -> "Pod":
        """Waits for its process, and begins to serve in its namespace."""
        pid = self.server.until(f"{self.name} runs", lambda: sh("pgrep", "-fx", "sleep " + self.seconds, check=False).stdout.strip())
        self.path = f"/proc/{pid}/ns/net"
        self.addresses = self.addresses or poll(self.reported_addresses)
        in_background(self.accept, self.listen(ECHO_PORT), self.echo)
        in_background(self.accept, self.listen(HTTP_PORT), self.describe)
        return self

    def reported_addresses(self) -> list[str]:
        return [one["ip"] for one in self.server.must("GET", self.url)["status"].get("podIPs", [])]

    def describe(self, connection: socket.socket) -> None:
        as_server: Any = self
        Describer(connection, ("", 0), as_server)

    def listen(self, port: int) -> socket.socket:
        with inside(self.path):
            return socket.create_server(("::", port), family=socket.AF_INET6, dualstack_ipv6=True)

    @staticmethod
    def accept(listener: socket.socket, serve: Callable[[socket.socket], object]) -> None:
        def serve_and_close(connection: socket.socket) -> None:
            with connection:
                serve(connection)
        while True:
            in_background(serve_and_close, listener.accept()[0])

    def echo(self, connection: socket.socket) -> None:
        """It speaks first, as a database does."""
        connection.sendall(self.name.encode() + b"\n")
        while data := connection.recv(65536):
            connection.sendall(data)

    def connect(self, address: str, port: int = ECHO_PORT, seconds: float = 10) -> socket.socket:
        with inside(self.path):
            return socket.create_connection((address, port), seconds)

    def ask(self, address: str, port: int = ECHO_PORT, seconds: float = 10) -> str:
        """The name of the pod that answers, "reset" or "timeout"."""
        try:
            with self.connect(address, port, seconds) as connection:
                return connection.recv(100).decode().strip()
        except TimeoutError:
            return "timeout"
        except ConnectionError:
            return "reset"

    def http(self, address: str, port: int = 80) -> http.client.HTTPConnection:
        connection = http.client.HTTPConnection(address, port)
        connection.sock = self.connect(address, port)
        return connection


def get(connection: http.client.HTTPConnection, path: str = "/", **headers: str) -> Object:
    """What Describer has answered, with the response's status and Location."""
    connection.request("GET", path, headers={name.replace("_", "-"): value for name, value in headers.items()})
    response = connection.getresponse()
    body = response.read()
    return {"status": response.status, "location": response.getheader("Location"), **(json.loads(body) if response.status == 200 else {})}


class Capture:
    """All frames on a machine's network interface from now on."""

    def __init__(self, machine: Machine) -> None:
        with inside("/run/netns/" + machine.net_name):
            self.socket = socket.socket(socket.AF_PACKET, socket.SOCK_RAW, socket.htons(3))
        self.socket.bind(("eth0", 0))
        self.socket.setblocking(False)

    def take(self) -> bytes:
        frames = b""
        with contextlib.suppress(BlockingIOError):
            while True:
                frames += self.socket.recv(65536)
        return frames


class Mesh:
    """`server` uses eBPF where the kernel has it, and `agent` always uses nftables."""

    def __init__(self, *flags: str) -> None:
        self.lan = Lan()
        self.server = self.lan.machine("one").run("server", *flags, node=True)
        self.agent = self.lan.agent(self.server, "--service-proxy", "nftables", "--policy-engine", "nftables", name="two")
        self.until = self.lan.until
        self.until("both nodes are ready", lambda: self.server.is_ready(self.server) and self.server.is_ready(self.agent))

    def set_member(self, ns: str, is_member: bool = True) -> None:
        self.server.patch("/api/v1/namespaces/" + ns, {"metadata": {"labels": {LABEL: "ambient" if is_member else None}}})

    def service(self, key: str, selector: Object, **spec: object) -> str:
        """Returns its cluster IP."""
        ns, name = key.split("/")
        ports = [{"name": "http", "port": 80, "targetPort": HTTP_PORT}, {"name": "echo", "port": ECHO_PORT}]
        whole: Object = {"selector": selector, "ports": ports, **spec}
        made = self.server.must("POST", f"/api/v1/namespaces/{ns}/services", {"metadata": {"name": name}, "spec": whole})
        return str(made["spec"]["clusterIP"])

    def authorize(self, key: str, **spec: object) -> None:
        ns, name = key.split("/")
        self.server.must("POST", AUTHORIZATIONS % ns, {"apiVersion": "security.istio.io/v1", "kind": "AuthorizationPolicy", "metadata": {"name": name}, "spec": spec})

    def condition(self, key: str, kind: str) -> Object:
        ns, name = key.split("/")
        return conditions(self.server.must("GET", AUTHORIZATIONS % ns + "/" + name)).get("skerry.io/" + kind, {})
