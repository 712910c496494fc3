#!/usr/bin/env python3
"""A node serves a Gateway although more than 1,000 nodes come before it by name."""
import http.client
import http.server
import json
import threading

from lib import IP, Server, check, done, require

OTHER_NODES, PORT = 1010, 8000
GATEWAY_API = "gateway.networking.k8s.io/v1"
SLICES = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices"


class Backend(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        self.wfile.write(b"HTTP/1.0 204 No Content\r\n\r\n")


def add_nodes():
    """On one connection, because handshakes would take most of the test's time."""
    base = server.dir + "/data/server/tls/client-admin."
    api = http.client.HTTPSConnection(server.host, server.port, context=server.context((base + "crt", base + "key")))
    for number in range(OTHER_NODES):
        address = {"type": "InternalIP", "address": f"198.18.{number // 250}.{number % 250 + 1}"}
        node = {"metadata": {"name": f"a-{number}"}, "status": {"addresses": [address]}}
        api.request("POST", "/api/v1/nodes", json.dumps(node).encode(), {"Content-Type": "application/json"})
        answer = api.getresponse()
        text = answer.read()
        assert answer.status == 201, text


def create(kind, spec):
    server.must("POST", f"/apis/{GATEWAY_API}/namespaces/default/{kind.lower()}s",
                {"apiVersion": GATEWAY_API, "kind": kind, "metadata": {"name": "gate"}, "spec": spec})


def slice_sizes():
    slices = server.must("GET", SLICES + "?labelSelector=kubernetes.io/service-name%3Dgateway-gate")["items"]
    return [len(one["endpoints"]) for one in slices if one["addressType"] == "IPv4"]


def is_served():
    connection = http.client.HTTPConnection(IP, PORT, timeout=2)
    try:
        connection.request("GET", "/")
        return connection.getresponse().status == 204
    except (OSError, http.client.HTTPException):
        return False
    finally:
        connection.close()


server = Server(node=True)
server.wait_node()
add_nodes()
backend = http.server.ThreadingHTTPServer((IP, 0), Backend)
threading.Thread(target=backend.serve_forever, daemon=True).start()
server.must("POST", "/api/v1/namespaces/default/services", {"metadata": {"name": "web"}, "spec": {"ports": [{"port": 80}]}})
server.must("POST", SLICES, {"metadata": {"name": "web", "labels": {"kubernetes.io/service-name": "web"}}, "addressType": "IPv4",
                             "ports": [{"port": backend.server_port}], "endpoints": [{"addresses": [IP]}]})
create("Gateway", {"gatewayClassName": "skerry", "listeners": [{"name": "http", "protocol": "HTTP", "port": PORT}]})
create("HTTPRoute", {"parentRefs": [{"name": "gate"}], "rules": [{"backendRefs": [{"name": "web", "port": 80}]}]})

require("the last node serves the Gateway", is_served, explain=server.tail)
check(slice_sizes() == [1000, OTHER_NODES + 1 - 1000], "two EndpointSlices list all nodes")
server.must("DELETE", "/api/v1/nodes/a-0")
require("a deleted node leaves its slice, and no other node moves", lambda: slice_sizes() == [999, OTHER_NODES + 1 - 1000])
done()
