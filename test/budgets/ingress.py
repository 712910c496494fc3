"""Instructions and allocations of the ingress proxy for each request on an open connection."""
import atexit
import http.client
import http.server
import os
import signal
import socket
import subprocess
import threading
from pathlib import Path

from lib import IP, Server, poll, sh

from .callgrind import SECONDS_TO_WAIT, CountedProcess
from .comparison import Figures
from .meter import Meter

CORE = "/api/v1/namespaces/default/"


class Page(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self) -> None:
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nContent-Length: 600\r\n\r\n" + b"x" * 600)


def get(connection: http.client.HTTPConnection) -> None:
    connection.request("GET", "/", headers={"Host": "shop", "Accept": "*/*", "User-Agent": "budgets"})
    response = connection.getresponse()
    if len(response.read()) != 600:
        raise http.client.HTTPException(f"the proxy has answered {response.status}")


def wait_until_served(server: Server) -> None:
    def is_served() -> bool:
        connection = http.client.HTTPConnection(IP, timeout=SECONDS_TO_WAIT)
        try:
            get(connection)
        except (OSError, http.client.HTTPException):
            return False
        finally:
            connection.close()
        return True

    if not poll(is_served, SECONDS_TO_WAIT):
        raise TimeoutError("the Ingress is not served: " + server.tail())


def create_ingress(server: Server) -> None:
    backend = http.server.ThreadingHTTPServer((IP, 0), Page)
    threading.Thread(target=backend.serve_forever, daemon=True).start()
    files = {name: Path(server.dir, name) for name in ("tls.key", "tls.crt")}
    sh("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=shop",
       "-keyout", str(files["tls.key"]), "-out", str(files["tls.crt"]))
    server.must("POST", CORE + "secrets", {"metadata": {"name": "shop"}, "stringData": {name: file.read_text() for name, file in files.items()}})
    server.must("POST", CORE + "services", {"metadata": {"name": "shop"}, "spec": {"ports": [{"port": 80}]}})
    server.must("POST", "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices", {
        "metadata": {"name": "shop", "labels": {"kubernetes.io/service-name": "shop"}}, "addressType": "IPv4",
        "ports": [{"port": backend.server_port}], "endpoints": [{"addresses": [IP]}]})
    path = {"path": "/", "pathType": "Prefix", "backend": {"service": {"name": "shop", "port": {"number": 80}}}}
    server.must("POST", "/apis/networking.k8s.io/v1/namespaces/default/ingresses", {
        "metadata": {"name": "shop", "annotations": {"nginx.ingress.kubernetes.io/ssl-redirect": "false"}},
        "spec": {"rules": [{"host": "shop", "http": {"paths": [path]}}], "tls": [{"hosts": ["shop"], "secretName": "shop"}]}})


def replace_proxy(server: Server) -> CountedProcess:
    """Starts a proxy under callgrind as the node would (src/net/ingress/proxy_process.cc), and lets the node adopt it."""
    sockets = Path(server.dir, "run/ingress")
    [old_socket] = sockets.iterdir()
    old_pid = int(old_socket.name.split("-")[0])
    arguments = Path(f"/proc/{old_pid}/cmdline").read_text().split("\0")[1:-1]
    server.stop()
    os.kill(old_pid, signal.SIGKILL)
    counted = CountedProcess()
    with socket.socket(socket.AF_UNIX) as listener:
        listener.bind(str(sockets / "starting"))
        listener.listen()
        # Callgrind has to write its files, so the proxy must keep its root directory and user. Valgrind hides seccomp.
        proxy = subprocess.Popen(["setpriv", "--bounding-set=-setuid,-setgid,-sys_chroot"] + counted.command() + arguments, stdin=listener.fileno())
    atexit.register(proxy.kill)
    start_time = Path(f"/proc/{proxy.pid}/stat").read_text().split()[21]
    (sockets / "starting").rename(sockets / f"{proxy.pid}-{start_time}")
    server.start(wait=False)
    server.wait_ready(SECONDS_TO_WAIT)
    wait_until_served(server)
    counted.attach(proxy.pid)
    return counted


def measure_ingress() -> Figures:
    server = Server(node=True)
    server.wait_node()
    create_ingress(server)
    wait_until_served(server)
    meter = Meter(replace_proxy(server))
    plain, secure = http.client.HTTPConnection(IP, timeout=SECONDS_TO_WAIT), http.client.HTTPConnection(IP)
    meter.measure("ingress_http", lambda _: get(plain), writes=False)
    secure.sock = server.context().wrap_socket(socket.create_connection((IP, 443), SECONDS_TO_WAIT), server_hostname="shop")
    meter.measure("ingress_https", lambda _: get(secure), writes=False)
    return meter.figures
