"""Receivers on loopback: a webhook that records what it gets, and Debian's Alertmanager."""
import atexit
import http.server
import json
import os
import ssl
import subprocess
import threading
import urllib.request
from typing import Any

from lib import require, sh, skip, temp_dir

RECEIVERS = "/apis/skerry.io/v1/alertreceivers"


def receiver(name: str, **spec: object) -> dict[str, object]:
    return {"apiVersion": "skerry.io/v1", "kind": "AlertReceiver", "metadata": {"name": name}, "spec": spec}


class Webhook:
    """It answers with `status`, and keeps the messages that it has accepted. With `tls`, `ca` is its own certificate."""

    def __init__(self, tls: bool = False, authorization: str | None = None, host: str = "127.0.0.1") -> None:
        self.status, self.ca = 200, ""
        self.messages: list[Any] = []
        webhook = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                message = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
                status = webhook.status if self.headers["Authorization"] == authorization else 401
                if status == 200:
                    webhook.messages.append(message)
                self.send_response(status)
                self.send_header("Content-Length", "0")
                self.end_headers()

            def log_message(self, *_: object) -> None:
                pass

        server = http.server.ThreadingHTTPServer((host, 0), Handler)
        if tls:
            folder = temp_dir()
            sh("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=webhook",
               "-addext", f"subjectAltName=IP:{host}", "-keyout", f"{folder}/key", "-out", f"{folder}/crt")
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(f"{folder}/crt", f"{folder}/key")
            server.socket = context.wrap_socket(server.socket, server_side=True)
            with open(f"{folder}/crt") as file:
                self.ca = file.read()
        self.url = f"{'https' if tls else 'http'}://{host}:{server.server_port}/hook"
        threading.Thread(target=server.serve_forever, daemon=True).start()

    def about(self, alert: str) -> list[Any]:
        return [message for message in self.messages if message["groupLabels"]["alertname"] == alert]

    def summaries(self, alert: str) -> list[tuple[str, list[str]]]:
        """The status and the sites of each message about that alert."""
        return [(message["status"], sorted(one["labels"].get("site", "") for one in message["alerts"])) for message in self.about(alert)]


class Alertmanager:
    """It groups by alert and region, and notifies its own `webhook`."""

    url = "http://127.0.0.1:9093"

    def __init__(self) -> None:
        tools = os.environ.get("TEST_TOOLS", "build/test-tools")
        self.usr = os.path.abspath(f"{tools}/alertmanager/usr")
        self.program = f"{self.usr}/bin/prometheus-alertmanager"
        if not os.path.exists(self.program):
            skip("no Alertmanager: run make test-tools")
        self.webhook, self.folder = Webhook(), temp_dir()
        route = {"receiver": "all", "group_by": ["alertname", "region"], "group_wait": "1s", "group_interval": "1s"}
        with open(f"{self.folder}/config", "w") as file:
            json.dump({"route": route, "receivers": [{"name": "all", "webhook_configs": [{"url": self.webhook.url}]}]}, file)
        self.start()
        atexit.register(self.stop)

    def start(self) -> None:
        # Debian's build reads its templates from /usr/share, so it gets a mount namespace that has the package's.
        with_templates = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /usr/share && exec "$@"', f"{self.usr}/share"]
        self.process = subprocess.Popen([*with_templates, self.program, f"--config.file={self.folder}/config", f"--storage.path={self.folder}",
                                         "--web.listen-address=127.0.0.1:9093", "--cluster.listen-address=", "--log.level=warn"])
        require("Alertmanager starts", lambda: self.alerts() is not None, 30)

    def stop(self) -> None:
        self.process.kill()
        self.process.wait()

    def alerts(self) -> Any:
        """The alerts that fire, or None if it does not answer."""
        try:
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(f"{self.url}/api/v2/alerts", timeout=10) as answer:
                return json.load(answer)
        except OSError:
            return None
