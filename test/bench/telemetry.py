#!/usr/bin/env python3
"""The CPU time and memory of shipping a container's log, beside syslog-ng. Prints "name value unit".

Both read the same lines from a file, put them into a disk queue, and post them to a backend that discards them. syslog-ng neither
parses nor compresses them. Skerry's memory is its peak beyond that of the same server without telemetry.
"""
import http.server
import os
import random
import re
import subprocess
import threading
import time
from pathlib import Path

from lib import Server, require, sh, temp_dir
from lib.telemetry import TOOLS, count, pod
from lib.workloads import CORE, ready_pods

LINES, PORT = 1_000_000, 14318


class Backend(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    plain_lines = 0

    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"]))
        Backend.plain_lines += body.count(b" stdout F ") if self.path == "/plain" else 0
        self.send_response(200)
        self.send_header("Content-Length", "0")
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


def write_log(path: Path) -> None:
    choose = random.Random(1)
    with path.open("w") as file:
        for number in range(LINES):
            file.write(f"2027-01-01T10:{number // 60000:02}:{number // 1000 % 60:02}.{number % 1000:03}{choose.randrange(10 ** 6):06}Z stdout F "
                       f'10.42.0.{choose.randrange(250)} "GET /api/orders/{choose.randrange(10 ** 6)} HTTP/1.1" 200 {choose.randrange(9000)} '
                       f"request={choose.getrandbits(64):016x} took={choose.random():.3f}s\n")


def cpu_seconds(pid: int) -> float:
    fields = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def peak_mb(pid: int) -> float:
    return int(re.findall(r"VmHWM:\s+(\d+)", Path(f"/proc/{pid}/status").read_text())[0]) / 1000


def measure_skerry(server: Server, log: Path) -> None:
    def restart(*flags: str) -> int:
        server.stop()
        server.argv += flags
        server.start()
        server.wait_node()
        time.sleep(5)
        server.kubectl("get", "--raw", f"/api/v1/nodes/{server.name}/proxy/metrics")
        Path(f"/proc/{server.process.pid}/clear_refs").write_text("5")  # The peak of the start does not count.
        return int(server.process.pid)

    without = peak_mb(restart())
    pid = restart(f"--telemetry-otlp-url=http://127.0.0.1:{PORT}")
    before = cpu_seconds(pid)
    # As a rotated file, it is read like the current one, and stays as it is for the peer.
    os.link(log, next(Path(server.dir, "log/pods").glob("default_web_*/c")) / "0.log.20270101-000000")
    while count(server, server.name, "sent_total", "logs") < LINES:
        if count(server, server.name, "dropped_total", "logs"):
            raise RuntimeError("lines were dropped")
        time.sleep(1)
    print(f"telemetry_lines_per_cpu_s {LINES / (cpu_seconds(pid) - before):.0f} 1/s\ntelemetry_mb {peak_mb(pid) - without:.1f} MB")


def measure_syslog_ng(log: Path) -> None:
    root, work = TOOLS / "syslog-ng", Path(temp_dir())
    (work / "conf").write_text(f"""@version: current
        log {{ source {{ file("{log}" flags(no-parse) log-iw-size(10000) log-fetch-limit(1000)); }};
               destination {{ http(url("http://127.0.0.1:{PORT}/plain") body("${{MESSAGE}}") batch-lines(2000) batch-timeout(1000)
                                   disk-buffer(dir("{work}") disk-buf-size(268435456) reliable(yes))); }};
               flags(flow-control); }};""")
    libraries = [root / "usr/lib/syslog-ng", *root.glob("usr/lib/*-linux-*"), *root.glob("lib/*-linux-*")]
    with subprocess.Popen([root / "usr/sbin/syslog-ng", "-F", "--no-caps", "-f", "conf", "-R", "persist", "-p", work / "pid", "-c", work / "control",
                           "--module-path", next(root.glob("usr/lib/syslog-ng/[0-9]*"))],
                          cwd=work, env={"LD_LIBRARY_PATH": ":".join(map(str, libraries))}) as process:
        try:
            require("syslog-ng has sent all lines", lambda: Backend.plain_lines >= LINES or process.poll() is not None, 900)
            print(f"telemetry_peer_lines_per_cpu_s {Backend.plain_lines / cpu_seconds(process.pid):.0f} 1/s\ntelemetry_peer_mb {peak_mb(process.pid):.1f} MB")
        finally:
            process.kill()


def main() -> None:
    sh(str(Path(__file__).with_name("fetch_debian.sh")), str(TOOLS), "syslog-ng", timeout=600)
    server = Server(node=True)
    server.wait_node()
    threading.Thread(target=http.server.ThreadingHTTPServer(("127.0.0.1", PORT), Backend).serve_forever, daemon=True).start()
    server.until("a pod is created", lambda: bool(server.must("POST", CORE + "pods", pod("web", ""))))
    server.until("it runs", lambda: ready_pods(server, "web"))
    log = Path(server.dir, "access.log")
    write_log(log)
    measure_skerry(server, log)
    measure_syslog_ng(log)


main()
