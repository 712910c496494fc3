#!/usr/bin/env python3
"""What one endpoint change costs among 100 Services and among 10,000 (or $SERVICES). Prints "name value unit".

Each Service has a pod on a simulated node, a NetworkPolicy, and an Ingress or an HTTPRoute. A change gives one pod another
address, so it passes the API server, the controllers, the service proxy, DNS, the ingress and the policy enforcer.
"""
import ctypes
import http.client
import http.server
import json
import os
import socket
import statistics
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from lib import IP, MERGE, Server, inside, libc, own_mounts, require, sh

SERVICES = int(os.environ.get("SERVICES", "10000"))
NAMESPACES, PODS_OF_NODE = 10, 240
CHANGES = 40
PAUSE_S = 0.1  # Longer than the service proxy gathers changes, so that each is written by itself.
POD_PORT, GATEWAY_PORT = 9000, 8000
GATEWAY_API = "gateway.networking.k8s.io/v1"
# The Services that change. Even numbers have an Ingress, and odd ones an HTTPRoute.
OF_INGRESS, OF_ROUTE, OF_POLICY = 0, 1, 2


class Backend(http.server.BaseHTTPRequestHandler):
    """Answers with the address at which it was reached."""
    protocol_version = "HTTP/1.1"

    def do_GET(self) -> None:
        address = self.connection.getsockname()[0].encode()
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(address), address))


def namespace_of(number: int) -> str:
    return f"t{number % NAMESPACES}"


class Cluster:
    def __init__(self) -> None:
        self.server = Server("--node-monitor-grace-period", "1h", node=True)
        self.server.wait_node()
        self.threads = threading.local()
        self.prefixes: list[str] = []  # of the simulated nodes' pod addresses
        self.size = 0
        for n in range(NAMESPACES):
            self.server.namespace(namespace_of(n))
        for n in range(1, NAMESPACES, 2):
            self.create(GATEWAY_API, "Gateway", "gateways", n, "gate", {
                "gatewayClassName": "skerry", "listeners": [{"name": "http", "protocol": "HTTP", "port": GATEWAY_PORT + n}]})

    def call(self, method: str, path: str, body: object) -> Any:
        """Each thread keeps its connection, because a handshake is no part of a change."""
        if not hasattr(self.threads, "api"):
            base = self.server.dir + "/data/server/tls/client-admin."
            self.threads.api = http.client.HTTPSConnection(self.server.host, self.server.port,
                                                           context=self.server.context((base + "crt", base + "key")))
        headers = MERGE if method == "PATCH" else {"Content-Type": "application/json"}
        self.threads.api.request(method, path, json.dumps(body).encode(), headers)
        answer = self.threads.api.getresponse()
        text = answer.read()
        assert answer.status // 100 == 2, text
        return json.loads(text)

    def create(self, version: str, kind: str, resource: str, number: int, name: str, spec: object) -> None:
        root = "/api/v1" if version == "v1" else "/apis/" + version
        self.call("POST", f"{root}/namespaces/{namespace_of(number)}/{resource}",
                  {"apiVersion": version, "kind": kind, "metadata": {"name": name, "labels": {"app": name}}, "spec": spec})

    def add_node(self) -> None:
        name = f"far-{len(self.prefixes)}"
        self.server.must("POST", "/api/v1/nodes", {"metadata": {"name": name}, "status": {"conditions": [{"type": "Ready", "status": "True"}]}})
        cidr = require("the node has a pod CIDR", lambda: str(self.server.must("GET", "/api/v1/nodes/" + name)["spec"].get("podCIDR", "")))
        self.prefixes.append(cidr.rsplit(".", 1)[0])

    def address(self, number: int, spare: bool = False) -> str:
        return f"{self.prefixes[number // PODS_OF_NODE]}.{2 + number % PODS_OF_NODE + PODS_OF_NODE * spare}"

    def set_address(self, number: int, address: str) -> None:
        self.call("PATCH", f"/api/v1/namespaces/{namespace_of(number)}/pods/s{number}/status", {"status": {
            "phase": "Running", "podIP": address, "podIPs": [{"ip": address}], "conditions": [{"type": "Ready", "status": "True"}]}})

    def add_pod(self, number: int, name: str, node: str) -> None:
        self.create("v1", "Pod", "pods", number, name, {
            "nodeName": node, "automountServiceAccountToken": False, "terminationGracePeriodSeconds": 0,
            "containers": [{"name": "c", "image": "skerry.local/busybox:1", "imagePullPolicy": "Never", "command": ["sleep", "100000"],
                            "env": [{"name": "INSTANCE", "value": self.server.instance}]}]})

    def add_policy(self, number: int, name: str, peer: str) -> None:
        peers = [{"podSelector": {"matchLabels": {"app": peer}}}]
        self.create("networking.k8s.io/v1", "NetworkPolicy", "networkpolicies", number, name, {
            "podSelector": {"matchLabels": {"app": name}}, "ingress": [{"from": peers}], "egress": [{"to": peers}]})

    def add_backend(self, number: int) -> None:
        self.add_pod(number, f"s{number}", f"far-{number // PODS_OF_NODE}")
        self.set_address(number, self.address(number))

    def add_service(self, number: int) -> None:
        name = f"s{number}"
        self.create("v1", "Service", "services", number, name, {"selector": {"app": name}, "ports": [{"port": 80, "targetPort": POD_PORT}]})

    def add_rules(self, number: int) -> None:
        name = f"s{number}"
        self.add_policy(number, name, f"s{number + NAMESPACES}")
        if number % 2 == 0:
            path = {"path": "/", "pathType": "Prefix", "backend": {"service": {"name": name, "port": {"number": 80}}}}
            self.create("networking.k8s.io/v1", "Ingress", "ingresses", number, name, {"rules": [{"host": name, "http": {"paths": [path]}}]})
        else:
            self.create(GATEWAY_API, "HTTPRoute", "httproutes", number, name, {
                "parentRefs": [{"name": "gate"}], "hostnames": [name], "rules": [{"backendRefs": [{"name": name, "port": 80}]}]})

    def grow(self, size: int) -> None:
        while len(self.prefixes) * PODS_OF_NODE < size:
            self.add_node()
        for step in (self.add_backend, self.add_service, self.add_rules):
            with ThreadPoolExecutor(16) as pool:
                list(pool.map(step, range(self.size, size)))
        self.size = size
        vars(self.threads).clear()  # The server may have closed this thread's idle connection.

    def cpu_clocks(self) -> list[int]:
        """Of the server with its node, the DNS server and the ingress proxy: all Skerry processes in this network namespace."""
        clocks = []
        for process in Path("/proc").glob("[0-9]*"):
            try:
                if (process / "exe").samefile(f"/proc/{self.server.process.pid}/exe") and (process / "ns/net").samefile("/proc/self/ns/net"):
                    clock = ctypes.c_int()
                    libc.clock_getcpuclockid(int(process.name), ctypes.byref(clock))
                    clocks.append(clock.value)
            except OSError:
                continue
        return clocks

    def cpu_ms(self, work: Callable[[], None]) -> float:
        clocks = self.cpu_clocks()
        before = sum(map(time.clock_gettime, clocks))
        work()
        return (sum(map(time.clock_gettime, clocks)) - before) * 1000

    def socket_in_pod(self) -> socket.socket | None:
        for process in Path("/proc").glob("[0-9]*"):
            try:
                if (process / "cmdline").read_bytes().startswith(b"sleep\0") and \
                        f"INSTANCE={self.server.instance}\0".encode() in (process / "environ").read_bytes():
                    with inside(str(process / "ns/net")):
                        return socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
            except OSError:
                continue
        return None


def http_probe(number: int, port: int) -> Callable[[str], bool]:
    """Whether requests for the Service's host reach that address."""
    connection = http.client.HTTPConnection(IP, port, timeout=5)

    def reaches(address: str) -> bool:
        try:
            connection.request("GET", "/", headers={"Host": f"s{number}"})
            return connection.getresponse().read() == address.encode()
        except (OSError, http.client.HTTPException):
            connection.close()
            return False
    return reaches


def policy_probe(sender: socket.socket) -> Callable[[str], bool]:
    """Whether the local pod may send to that address. A veth delivers before sendto() returns."""
    def reaches(address: str) -> bool:
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM | socket.SOCK_NONBLOCK) as inbox:
            inbox.bind((address, 0))
            sender.sendto(b"x", inbox.getsockname())
            try:
                return inbox.recv(1) == b"x"
            except BlockingIOError:
                return False
    return reaches


def measure(cluster: Cluster, name: str, number: int, reaches: Callable[[str], bool]) -> None:
    addresses = [cluster.address(number, spare=i % 2 == 0) for i in range(CHANGES)]

    def change_all() -> None:
        for address in addresses:
            cluster.set_address(number, address)
            time.sleep(PAUSE_S)

    delays = []
    for address in addresses:
        assert not reaches(address), f"{name}: {address} is reached before the change"
        began = time.perf_counter()
        cluster.set_address(number, address)
        while not reaches(address):
            assert time.perf_counter() - began < 60, f"{name}: the change takes no effect"
            time.sleep(0.0005)
        delays.append((time.perf_counter() - began) * 1000)
        time.sleep(PAUSE_S)
    # In a round of its own, because the probes cost CPU time too.
    print(f"change_{name}_cpu_ms {cluster.cpu_ms(change_all) / CHANGES:.2f} ms")
    print(f"change_{name}_delay_ms {statistics.median(delays):.1f} ms", flush=True)


def measure_size(cluster: Cluster, label: str, probes: dict[str, tuple[int, Callable[[str], bool]]]) -> None:
    def is_settled() -> bool:
        return cluster.cpu_ms(lambda: time.sleep(2)) < 40 and all(reaches(cluster.address(number)) for number, reaches in probes.values())

    require("the cluster is idle and serves", is_settled, 900, cluster.server.tail)
    print(f"change_{label}_services {cluster.size} services")
    print(f"change_{label}_idle_cpu_ms {cluster.cpu_ms(lambda: time.sleep(CHANGES * PAUSE_S)) / CHANGES:.2f} ms")
    for name, (number, reaches) in probes.items():
        measure(cluster, f"{label}_{name}", number, reaches)


def main() -> None:
    own_mounts()
    cluster = Cluster()
    cluster.add_pod(OF_POLICY, "client", "node-1")
    cluster.add_policy(OF_POLICY, "client", f"s{OF_POLICY}")
    cluster.grow(100)
    for number in (OF_INGRESS, OF_ROUTE, OF_POLICY):
        for spare in (False, True):
            sh("ip", "address", "add", cluster.address(number, spare) + "/32", "dev", "lo")
    threading.Thread(target=http.server.ThreadingHTTPServer(("", POD_PORT), Backend).serve_forever, daemon=True).start()
    sender = require("the local pod runs", cluster.socket_in_pod, 60, cluster.server.tail)
    assert sender
    probes = {"ingress": (OF_INGRESS, http_probe(OF_INGRESS, 80)), "route": (OF_ROUTE, http_probe(OF_ROUTE, GATEWAY_PORT + OF_ROUTE)),
              "policy": (OF_POLICY, policy_probe(sender))}
    measure_size(cluster, "small", probes)
    if SERVICES > cluster.size:
        cluster.grow(SERVICES)
        measure_size(cluster, "large", probes)


main()
