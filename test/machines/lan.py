"""The machines' LAN and the servers on it. It is created in the caller's network namespace, which has no other link."""
import contextlib
import http.server
import json
import ssl
import subprocess
import threading
from collections.abc import Iterator
from pathlib import Path

ROUTER = "192.168.77.1"  # also in guest/etc/resolv.conf
RELEASES = "https://get.example.test"
REPOSITORY = "https://git.example.test/site.git"
GIT_ENV = {"PATH": "/usr/bin:/bin", "GIT_CONFIG_GLOBAL": "/dev/null", "GIT_CONFIG_NOSYSTEM": "1"}


def run(*argv: str | Path) -> None:
    result = subprocess.run(argv, capture_output=True, text=True, check=False)
    if result.returncode != 0:
        raise RuntimeError(f"{' '.join(map(str, argv))}: {result.stderr}")


def address(number: int) -> str:
    """The address that DHCP gives to machine `number`."""
    return f"192.168.77.{10 + number}"


def mac(number: int) -> str:
    return f"52:54:00:77:00:{number:02x}"


def tap(number: int) -> str:
    return f"tap{number}"


class WebServer(http.server.ThreadingHTTPServer):
    """Serves a release directory, and the git repositories of another directory through git's http-backend."""

    def __init__(self, release: Path, repositories: Path, tls: ssl.SSLContext) -> None:
        super().__init__((ROUTER, 443), WebHandler)
        self.release = release
        self.repositories = repositories
        self.socket = tls.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)

    def handle_error(self, request: object, client_address: object) -> None:
        """Connections break when a machine loses power. That is not an error of the test."""


class WebHandler(http.server.BaseHTTPRequestHandler):
    server: WebServer

    def do_GET(self) -> None:
        path, _, query = self.path.partition("?")
        if ".git/" in path:
            self.answer_from_git(path, query)
        elif (file := self.server.release / Path(path).name).is_file():
            self.answer("application/octet-stream", file.read_bytes())
        else:
            self.send_error(404)

    do_POST = do_GET

    def answer_from_git(self, path: str, query: str) -> None:
        env = {**GIT_ENV, "GIT_PROJECT_ROOT": str(self.server.repositories), "GIT_HTTP_EXPORT_ALL": "1",
               "PATH_INFO": path, "QUERY_STRING": query, "REQUEST_METHOD": self.command,
               "CONTENT_TYPE": self.headers.get("Content-Type", ""), "GIT_PROTOCOL": self.headers.get("Git-Protocol", "")}
        request = self.rfile.read(int(self.headers.get("Content-Length", "0")))
        output = subprocess.run(["git", "http-backend"], input=request, env=env, capture_output=True, check=True).stdout
        head, _, body = output.partition(b"\r\n\r\n")
        headers = dict(line.split(": ", 1) for line in head.decode().splitlines())
        self.answer(headers["Content-Type"], body)

    def answer(self, content_type: str, body: bytes) -> None:
        self.send_response(200)
        self.send_header("Content-Type", content_type)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, format: str, *args: object) -> None:
        pass


class Lan:
    """A bridge with a tap for each machine, DHCP, DNS, a registry, a git server and a release server. All use TLS."""

    def __init__(self, work: Path, stack: contextlib.ExitStack, machines: int, release: Path, registry: Path) -> None:
        self.work = work
        self.stack = stack
        self.machines = range(1, machines + 1)
        self.ca = work / "ca.crt"
        self.certificate = work / "server.crt"
        self.key = work / "server.key"
        self.repository = work / "git/site.git"
        self.create_bridge()
        self.create_certificates()
        self.start_dnsmasq()
        self.start_registry(registry)
        self.start_web_server(release)

    def create_bridge(self) -> None:
        run("ip", "link", "set", "lo", "up")
        run("ip", "link", "add", "lan", "address", mac(255), "up", "type", "bridge", "mcast_snooping", "0")
        run("ip", "address", "add", f"{ROUTER}/24", "dev", "lan")
        for number in self.machines:
            run("ip", "tuntap", "add", tap(number), "mode", "tap")
            run("ip", "link", "set", tap(number), "master", "lan", "up")

    def create_certificates(self) -> None:
        new = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "2"]
        run(*new, "-subj", "/CN=Test CA", "-keyout", self.work / "ca.key", "-out", self.ca)
        run(*new, "-subj", "/CN=example.test", "-keyout", self.key, "-out", self.certificate, "-CA", self.ca,
            "-CAkey", self.work / "ca.key", "-addext", "basicConstraints=CA:FALSE",
            "-addext", f"subjectAltName=DNS:*.example.test,IP:{ROUTER}")

    def start(self, name: str, *argv: str | Path) -> subprocess.Popen[bytes]:
        with (self.work / f"{name}.log").open("w") as log:
            process = self.stack.enter_context(subprocess.Popen(argv, stdout=log, stderr=log))
        self.stack.callback(process.kill)
        return process

    def stop_dnsmasq(self) -> None:
        self.dnsmasq.kill()
        self.dnsmasq.wait()

    def start_dnsmasq(self, address_offset: int = 0) -> None:
        # It knows nothing about .local, so only mDNS can resolve such a name.
        self.dnsmasq = self.start(
            "dnsmasq", "dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--no-resolv", "--no-hosts",
            "--interface=lan", "--log-queries", "--local=/#/", "--leasefile-ro", "--no-ping", "--dhcp-authoritative",
            f"--host-record=registry.example.test,get.example.test,git.example.test,{ROUTER}",
            "--dhcp-range=192.168.77.0,static", *(f"--dhcp-host={mac(n)},{address(n + address_offset)}" for n in self.machines))

    def start_registry(self, executable: Path) -> None:
        config = self.work / "registry.json"
        config.write_text(json.dumps({
            "version": "0.1", "log": {"level": "warn"}, "storage": {"inmemory": {}},
            "http": {"addr": f"{ROUTER}:5000", "tls": {"certificate": str(self.certificate), "key": str(self.key)}}}))
        self.start("registry", executable, "serve", config)

    def start_web_server(self, release: Path) -> None:
        self.repository.mkdir(parents=True)
        self.git("init", "--initial-branch=main")
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(self.certificate, self.key)
        server = self.stack.enter_context(WebServer(release, self.repository.parent, tls))
        threading.Thread(target=server.serve_forever, args=(2,), daemon=True).start()
        self.stack.callback(server.shutdown)

    def git(self, *arguments: str) -> None:
        subprocess.run(["git", "-c", "user.name=Test", "-c", "user.email=test@example.test", *arguments],
                       cwd=self.repository, env=GIT_ENV, stdout=subprocess.DEVNULL, check=True)

    def commit(self) -> None:
        """Commits the files in `repository` as they are."""
        self.git("add", ".")
        self.git("commit", "-m", "Update the site")

    @contextlib.contextmanager
    def uplink_down(self, number: int) -> Iterator[None]:
        """Drops what machine `number` sends to other machines and to every server but DHCP. Clients still reach it."""
        for machine in self.machines:
            run("bridge", "link", "set", "dev", tap(machine), "isolated", "on")
        run("nft", "table inet uplink { chain input { type filter hook input priority 0; "
                   f"ip saddr {address(number)} meta l4proto {{ tcp, udp }} th dport {{ 53, 443, 5000 }} drop; }}; }}")
        yield
        run("nft", "delete table inet uplink")
        for machine in self.machines:
            run("bridge", "link", "set", "dev", tap(machine), "isolated", "off")
