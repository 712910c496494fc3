#!/usr/bin/env python3
"""A tenant cannot take all of the server's connections with watches. fairness_test.py also measures the latency of other clients."""
import contextlib
import resource

from lib import Server, check, done

resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
CAPACITY = 682  # connections of a server with 256 MB
s = Server(limit_mb=256)
tokens = {}
for namespace in ("greedy", "modest"):
    s.namespace(namespace)
    tokens[namespace] = s.account_token(namespace, "editor", role="edit")
connections = []


def watch(namespace):
    """Starts a watch and leaves it open. Returns the status code, or None if the server closes the connection."""
    with contextlib.suppress(OSError):
        connections.append(connection := s.connect())
        connection.sendall(f"GET /api/v1/namespaces/{namespace}/configmaps?watch=1 HTTP/1.1\r\nHost: x\r\n"
                           f"Authorization: Bearer {tokens[namespace]}\r\n\r\n".encode())
        return int(connection.recv(12)[9:] or 0) or None
    return None


check(watch("modest") == 200, "a tenant starts a watch")
earlier = connections[0]
codes = [watch("greedy") for _ in range(CAPACITY + 100)]
check(codes.count(200) > 100, f"another tenant asks for more watches than the server has connections, and {codes.count(200)} start")
check(s.call("GET", "/readyz")[0] == 200, "a health check is answered")
check(s.admin("GET", "/api/v1/configmaps")[0] == 200, "an administrator is answered")
check(watch("modest") == 200, "the first tenant starts another watch")
code, _ = s.call("POST", "/api/v1/namespaces/modest/configmaps", {"metadata": {"name": "written"}}, token=tokens["modest"])
check(code == 201, "it can write")
received = b""
while b'"written"' not in received and (more := earlier.recv(65536)):
    received += more
check(b'"written"' in received, "its earlier watch is still open and reports the write")
done()
