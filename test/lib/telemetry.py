"""Real backends for telemetry, in the test's network namespace."""
import atexit
import gzip
import http.client
import http.server
import json
import os
import pty
import re
import socket
import subprocess
import threading
import urllib.parse
import urllib.request
from contextlib import closing, suppress
from pathlib import Path
from typing import Any, NamedTuple

from .scratch import temp_dir
from .server import IP, Server, require
from .skips import skip

TOOLS = Path(os.environ.get("TEST_TOOLS", "build/test-tools")).resolve()
OTLP_URL, REMOTE_WRITE_URL = f"http://{IP}:14318", f"http://{IP}:9090/api/v1/write"
FAST = ["--telemetry-send-interval=1s", "--telemetry-scrape-interval=1s"]
_COLLECTOR_PORT = 24318


def _listens(port: int) -> bool:
    with socket.socket() as probe:
        return probe.connect_ex(("127.0.0.1", port)) == 0


def _varint(data: bytes, at: int) -> tuple[int, int]:
    value = shift = 0
    while True:
        value, shift, at = value | (data[at] & 0x7F) << shift, shift + 7, at + 1
        if data[at - 1] < 0x80:
            return value, at


def fields(message: bytes, wanted: int) -> list[bytes]:
    """The values of a protobuf field, unless they are varints."""
    found, at = [], 0
    while at < len(message):
        tag, at = _varint(message, at)
        size = {1: 8, 5: 4}.get(tag & 7, 0)
        if not size:
            number, at = _varint(message, at)
            size = number if tag & 7 == 2 else 0
        if tag >> 3 == wanted:
            found.append(message[at:at + size])
        at += size
    return found


def field(number: int, value: bytes) -> bytes:
    assert len(value) < 128
    return bytes([number << 3 | 2, len(value)]) + value


def _value(any_value: bytes) -> bytes:
    return b"".join(fields(any_value, 1) + fields(any_value, 7))


def _attributes(message: bytes, number: int) -> dict[str, str]:
    return {fields(pair, 1)[0].decode(): _value(fields(pair, 2)[0]).decode() for pair in fields(message, number)}


class Item(NamedTuple):
    path: str
    attributes: dict[str, str]
    body: bytes  # of a log record, or the name of a span


def _items(path: str, request: bytes) -> list[Item]:
    items = []
    for group in fields(request, 1):
        resource = _attributes(fields(group, 1)[0], 1)
        for item in (item for scope in fields(group, 2) for item in fields(scope, 2)):
            body = fields(item, 5)[0]
            items.append(Item(path, resource | _attributes(item, 6), _value(body)) if path == "/v1/logs" else Item(path, resource, body))
    return items


class Collector:
    """The OpenTelemetry Collector's receiver, as otel-tui has it, behind a proxy that notes what it accepts.

    The proxy answers 401 unless a request has the header `X-Key` with the value of `key`."""

    def __init__(self) -> None:
        if not (TOOLS / "bin/otel-tui").exists():
            skip("otel-tui is not installed (make test-tools, with micromamba)")
        self.items: list[Item] = []
        self.key: str | None = None
        self._start_receiver()
        collector = self

        class Handler(http.server.BaseHTTPRequestHandler):
            def do_POST(self) -> None:
                body = self.rfile.read(int(self.headers["Content-Length"]))
                status, answer = collector.pass_on(self.path, dict(self.headers), body) if self.headers["X-Key"] == collector.key else (401, b"")
                self.send_response(status)
                self.send_header("Content-Type", "application/x-protobuf")
                self.send_header("Content-Length", str(len(answer)))
                self.end_headers()
                self.wfile.write(answer)

            def log_message(self, *_: object) -> None:
                pass

        proxy = http.server.ThreadingHTTPServer((IP, 14318), Handler)
        threading.Thread(target=proxy.serve_forever, daemon=True).start()

    def _start_receiver(self) -> None:
        screen, terminal = pty.openpty()
        process = subprocess.Popen(["setsid", "--ctty", TOOLS / "bin/otel-tui", "--host=127.0.0.1", f"--http={_COLLECTOR_PORT}", "--disable-internal-metrics"],
                                   stdin=terminal, stdout=terminal, stderr=terminal, env={"TERM": "xterm", "HOME": temp_dir(), "PATH": os.environ["PATH"]})
        atexit.register(process.kill)

        def discard_screen() -> None:
            with suppress(OSError):
                while os.read(screen, 1 << 16):
                    pass

        threading.Thread(target=discard_screen, daemon=True).start()
        require("the OTLP receiver listens", lambda: _listens(_COLLECTOR_PORT))

    def pass_on(self, path: str, headers: dict[str, str], body: bytes) -> tuple[int, bytes]:
        with closing(http.client.HTTPConnection("127.0.0.1", _COLLECTOR_PORT, timeout=60)) as connection:
            connection.request("POST", path, body, headers)
            response = connection.getresponse()
            if response.status == 200:
                self.items += _items(path, gzip.decompress(body))
            return response.status, response.read()

    def having(self, attribute: str, value: str) -> list[Item]:
        return [item for item in self.items if item.attributes.get(attribute) == value]

    def lines_of(self, pod: str) -> list[bytes]:
        return [item.body for item in self.having("k8s.pod.name", pod) if "log.iostream" in item.attributes]


class Prometheus:
    def __init__(self) -> None:
        self._directory = Path(temp_dir())
        self.start()

    def start(self, out_of_order_window: str = "0s") -> None:
        (self._directory / "config.yml").write_text(json.dumps({"storage": {"tsdb": {"out_of_order_time_window": out_of_order_window}}}))
        self._process = subprocess.Popen([TOOLS / "prometheus/usr/bin/prometheus", "--config.file=config.yml", "--storage.tsdb.path=data",
                                          "--web.enable-remote-write-receiver"], cwd=self._directory, stderr=subprocess.DEVNULL)
        atexit.register(self._process.kill)
        require("Prometheus answers", self._is_ready)

    def _is_ready(self) -> bool:
        with suppress(OSError):
            return bool(self.query("vector(1)"))
        return False

    def stop(self) -> None:
        self._process.terminate()
        self._process.wait()

    def query(self, expression: str) -> list[Any]:
        with urllib.request.urlopen("http://127.0.0.1:9090/api/v1/query?" + urllib.parse.urlencode({"query": expression}), timeout=30) as answer:
            return list(json.load(answer)["data"]["result"])

    def value(self, expression: str) -> float | None:
        return next((float(series["value"][1]) for series in self.query(expression)), None)


def count(server: Server, node: str, what: str, signal: str) -> int:
    """`what` is the end of a metric's name, such as `sent_total`."""
    text = server.kubectl("get", "--raw", f"/api/v1/nodes/{node}/proxy/metrics/telemetry")
    return int(re.findall(rf'^skerry_telemetry_{what}{{signal="{signal}"}} (\d+)', text, re.MULTILINE)[0])


def fault(server: Server, node: str) -> str:
    conditions = server.must("GET", "/api/v1/nodes/" + node)["status"]["conditions"]
    return "".join(one["message"] for one in conditions if one["type"] == "TelemetryImpaired" and one["status"] == "True")


def pod(name: str, script: str, annotations: dict[str, str] | None = None, **container: object) -> dict[str, Any]:
    return {"metadata": {"name": name, "labels": {"app": name}, "annotations": annotations}, "spec": {"terminationGracePeriodSeconds": 0, "containers": [
        {"name": "c", "image": "skerry.local/busybox:1", "command": ["sh", "-c", script + "\nexec sleep 9999"], **container}]}}


def event(name: str, kind: str) -> dict[str, Any]:
    return {"metadata": {"name": name}, "type": kind, "reason": name, "message": name, "involvedObject": {"kind": "Pod", "namespace": "default", "name": "till"}}
