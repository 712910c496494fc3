#!/usr/bin/env python3
"""Requests from a pod to one on another node: through the mesh, and through two nginx hops with TLS between them. Prints "name value unit"."""
import atexit
import ctypes
import glob
import os
import re
import statistics
import subprocess
import time
from pathlib import Path

from lib import SKERRY, Host, libc, sh, temp_dir
from lib.mesh import LABEL, Mesh, Pod

TOOLS = os.path.abspath(os.environ.get("TEST_TOOLS", "build/test-tools"))
if not os.path.isdir(TOOLS + "/bench"):  # while there is a network
    subprocess.run([Path(__file__).parents[1] / "tools/fetch_tools.sh", TOOLS, os.environ.get("SKERRY_THIRD_PARTY_DIR", ""), "nginx"], check=True)
os.environ["OPENSSL_CONF"] = "/dev/null"  # OpenSSL's own defaults, for both alike
WRK = ["env", "LD_LIBRARY_PATH=" + glob.glob(TOOLS + "/bench/usr/lib/*-linux-*")[0],
       "LUA_PATH=" + glob.glob(TOOLS + "/bench/usr/share/luajit-*")[0] + "/?.lua", TOOLS + "/bench/usr/bin/wrk"]
ROUNDS, SECONDS = 3, 3
directory = str(temp_dir())


def nginx(host: Host, name: str, servers: str) -> int:
    base = f"{directory}/{name}"
    folders = "".join(f"{kind}_temp_path {base};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    Path(base + ".conf").write_text(f"daemon off; master_process off; pid {base}.pid; events {{ worker_connections 4096; }}"
                                    f"http {{ access_log off; keepalive_requests 10000000; {folders} {servers} }}")
    process = subprocess.Popen(["nsenter", "--net=" + host.path, TOOLS + "/bench/usr/sbin/nginx", "-e", base + ".log", "-c", base + ".conf"])
    atexit.register(process.kill)
    return process.pid


def nginx_hop(host: Host, name: str, listen: str, scheme: str, upstream: str) -> int:
    return nginx(host, name, f"""upstream next {{ server {upstream}; keepalive 1000; keepalive_requests 10000000; }}
        server {{ listen {listen}; ssl_protocols TLSv1.3; ssl_certificate crt; ssl_certificate_key key; ssl_client_certificate crt; ssl_verify_client optional;
          location / {{ proxy_pass {scheme}://next; proxy_http_version 1.1; proxy_set_header Connection ""; proxy_set_header Host $http_host;
            proxy_ssl_protocols TLSv1.3; proxy_ssl_certificate crt; proxy_ssl_certificate_key key; }} }}""")


def cpu_seconds(pids: list[int]) -> float:
    total = 0.0
    for pid in pids:
        clock = ctypes.c_int()
        assert libc.clock_getcpuclockid(pid, ctypes.byref(clock)) == 0
        total += time.clock_gettime(clock.value)
    return total


def microseconds_per_request(client: Pod, url: str, pids: list[int]) -> float:
    before = cpu_seconds(pids)
    out = client.run(*WRK, "-t1", f"-d{SECONDS}s", "-c16", "--timeout=10s", url)
    count = re.search(r"(\d+) requests", out)
    assert count and "Non-2xx" not in out and "Socket errors" not in out, out
    return (cpu_seconds(pids) - before) * 1e6 / int(count[1])


def status_of(client: Pod, address: str, port: int, path: str = "/") -> int:
    try:
        connection = client.http(address, port)
        connection.request("GET", path)
        return connection.getresponse().status
    except OSError:
        return 0


mesh = Mesh()
server, agent = mesh.server, mesh.agent
server.namespace("shop", {LABEL: "ambient"})
member, web, plain = (pod.find() for pod in [Pod(server, "shop/client", server), Pod(server, "shop/web", agent), Pod(server, "default/client", server)])
relayed, routed = (mesh.service("shop/" + name, {"name": "web"}, ports=[{"port": 80, "targetPort": 9000}]) for name in ("relayed", "routed"))
server.must("POST", "/apis/gateway.networking.k8s.io/v1/namespaces/shop/httproutes", {
    "apiVersion": "gateway.networking.k8s.io/v1", "kind": "HTTPRoute", "metadata": {"name": "routed"}, "spec": {
        "parentRefs": [{"group": "", "kind": "Service", "name": "routed"}],
        "rules": [{"matches": [{"path": {"value": "/moved"}}], "filters": [{"type": "RequestRedirect", "requestRedirect": {"port": 81}}]},
                  {"backendRefs": [{"name": "routed", "port": 80}]}]}})
mesh.authorize("shop/web", rules=[{"from": [{"source": {"namespaces": ["shop"]}}]}])

sh("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-subj", "/CN=hop", "-keyout", "key", "-out", "crt", cwd=directory)
hosts = [Host("/run/netns/" + machine.net_name) for machine in (server, agent)]
near, far = (pod.addresses[0].rpartition(".")[0] + ".1" for pod in (plain, web))
nginx(web, "web", f"server {{ listen 9000; return 200 '{'x' * 600}'; }}")
hops = [nginx_hop(hosts[0], "near", "9001", "https", far + ":9002"), nginx_hop(hosts[1], "far", "9002 ssl", "http", web.addresses[0] + ":9000")]
mesh.until("all three answer", lambda: status_of(member, relayed, 80) == status_of(member, routed, 80) == status_of(plain, near, 9001) == 200)
mesh.until("the route applies", lambda: status_of(member, routed, 80, "/moved") == 302)
proxies = [int(pid) for host in hosts for pid in set(re.findall(r"pid=(\d+)", host.run("ss", "-Hltnp", "sport = :15008")))
           if b"ingress-proxy" in Path(f"/proc/{pid}/cmdline").read_bytes()]
assert len(proxies) == 2, f"{SKERRY} has these proxies: {proxies}"

cases = {"mesh_relayed": (member, f"http://{relayed}/", proxies), "mesh_routed": (member, f"http://{routed}/", proxies),
         "mesh_nginx": (plain, f"http://{near}:9001/", hops)}
rounds = [{name: microseconds_per_request(*case) for name, case in cases.items()} for _ in range(ROUNDS)]
for name in cases:
    print(f"{name}_processor_us {statistics.median(one[name] for one in rounds):.1f} us")
