"""What the API port of a k3s server answers to a client without credentials, at an address of the test's LAN."""
import http.server
import ssl
import threading
from collections.abc import Iterator
from contextlib import contextmanager

from k3s_keys import SERVER
from k3s_site import Site

from lib import sh


class Refusal(http.server.BaseHTTPRequestHandler):
    count = 0

    def do_GET(self) -> None:
        Refusal.count += 1
        self.send_error(401)

    def log_message(self, *_: object) -> None:
        pass


def _announce(site: Site) -> None:
    """The machines forget which device had the address."""
    for machine in site.machines:
        if machine.pid:
            sh("nsenter", "-t", str(machine.pid), "-n", "ip", "neighbour", "flush", "all")


@contextmanager
def stray_k3s(site: Site, address: str) -> Iterator[None]:
    pair, file = site.keys.server.issue("k3s", "k3s", ["kubernetes", address], [SERVER]), site.directory / "stray.pem"
    file.write_text(pair.certificate + pair.key)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(file)
    sh("ip", "address", "add", address + "/32", "dev", "lan")
    _announce(site)
    with http.server.ThreadingHTTPServer((address, 6443), Refusal) as server:
        server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield
        server.shutdown()
    sh("ip", "address", "delete", address + "/32", "dev", "lan")
    _announce(site)
