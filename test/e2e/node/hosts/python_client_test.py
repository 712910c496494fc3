#!/usr/bin/python3
"""The official Python client, used as Ansible and scripts use it."""
import hashlib
import json
import os
import ssl

import websocket
from kubernetes import client, config, stream, watch

from e2e.node.hosts.workloads import CORE, run, start
from lib import Server, check, done

server = Server(node=True)
start(server, "till", "echo serving; until [ -e /more ]; do sleep 0.2; done; echo more; exec httpd -f -p 8080")
config.load_kube_config(server.kubeconfig)
api = client.CoreV1Api()


def execute(script, **options):
    return stream.stream(api.connect_get_namespaced_pod_exec, "till", "default", command=["sh", "-c", script],
                         **{"stdin": False, "stdout": True, "stderr": True, "tty": False, **options})


check(execute("tty") == "not a tty\n", "tty=False gives no terminal")
check(execute("tty", tty=True).startswith("/dev/pts/"), "tty=True gives one")
server.until("the log has timestamps on request", lambda: "Z serving" in api.read_namespaced_pod_log("till", "default", timestamps=True))
check(api.read_namespaced_pod_log("till", "default", timestamps=False, previous=False, follow=False) == "serving\n", "False means false")
lines = watch.Watch().stream(api.read_namespaced_pod_log, "till", "default")
check(next(lines) == "serving" and execute("touch /more") == "" and next(lines) == "more", "a log can be followed")

for size, reader in ((10, "cat"), (3_000_000, "cat"), (200_000, "sleep 2; echo late >&2; cat"), (3_000_000, "sleep 5; cat")):
    data = os.urandom(size)
    session = execute(reader + " >/copy", stdin=True, _preload_content=False)
    for at in range(0, size, 1 << 20):
        session.write_stdin(data[at:at + (1 << 20)])
    session.close()
    server.until(f"`{reader}` gets all {size} bytes that were sent before the close",
                 lambda data=data: run(server, "till", "sha256sum /copy").startswith(hashlib.sha256(data).hexdigest()))

session = execute("head -c 20000000 | wc -c", stdin=True, _preload_content=False)
session.write_stdin(bytes(20_000_000))
check(session.readline_stdout(60) == "20000000", "one message can have 20 MB")

with stream.portforward(api.connect_get_namespaced_pod_portforward, "till", "default", ports="8080").socket(8080).makefile("rwb", 0) as forwarded:
    forwarded.write(b"GET /more HTTP/1.0\r\n\r\n")
    check(b" 200 " in forwarded.readline(), "a port can be forwarded")

for name in ("a", "b"):
    api.create_namespaced_config_map("default", {"metadata": {"name": name, "labels": {"watched": "yes"}}, "data": {"text": "two\nlines"}})
check(server.admin("POST", CORE + "configmaps", {"metadata": {"name": "a"}}, raw=True)[1].endswith(
    b'"reason":"AlreadyExists","details":{"name":"a","kind":"configmaps"},"code":409}\n'), "an error has its keys in the order of Kubernetes")
socket = websocket.create_connection(f"wss://127.0.0.1:6443{CORE}configmaps?watch=True&labelSelector=watched", timeout=60,
                                     sslopt={"cert_reqs": ssl.CERT_NONE}, header=["Authorization: Bearer " + server.account_token(role="view")])
events = [json.loads(socket.recv()) for _ in range(2)]
api.delete_namespaced_config_map("a", "default", orphan_dependents=False)
events.append(json.loads(socket.recv()))
check([(event["type"], event["object"]["metadata"]["name"]) for event in events] == [("ADDED", "a"), ("ADDED", "b"), ("DELETED", "a")],
      "a watch over a WebSocket has one event in each message")
socket.close()
done()
