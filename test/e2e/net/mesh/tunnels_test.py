#!/usr/bin/env python3
"""The mesh's connections: they are encrypted between nodes, behave as TCP does, and survive restarts and an outage."""
import os
import socket
import ssl
import struct

from lib import Host, check, done, inside, poll, sh, temp_dir
from lib.mesh import ECHO_PORT, LABEL, Capture, Mesh, Pod, in_background

KEY = "skerry.io/mesh-key"
mesh = Mesh("--cluster-cidr", "10.42.0.0/16,fd42::/56", "--service-cidr", "10.43.0.0/16,fd43::/112")
server, agent = mesh.server, mesh.agent
server.namespace("shop")
pods = [Pod(server, "shop/a", server, app="db"), Pod(server, "shop/b", agent, app="db"), Pod(server, "default/outside", agent)]
a, b, outside = (pod.find() for pod in pods)
only_a, only_b = mesh.service("shop/a", {"name": "a"}), mesh.service("shop/b", {"name": "b"})
sticky = mesh.service("shop/sticky", {"app": "db"}, sessionAffinity="ClientIP")
local = mesh.service("shop/local", {"app": "db"}, internalTrafficPolicy="Local")
nobody = mesh.service("shop/nobody", {"app": "none"})


def echoes(connection, text):
    connection.sendall(text)
    return connection.recv(len(text), socket.MSG_WAITALL) == text


def is_reset(connection):
    try:
        connection.recv(1)
    except ConnectionResetError:
        return True
    return False


def is_readable_on_the_wire(client, address):
    capture, text = Capture(agent), os.urandom(16).hex().encode()
    with client.connect(address) as connection:
        assert connection.recv(100) and echoes(connection, text)
    return text in capture.take()


def is_listening(machine):
    return ":15008" in Host("/run/netns/" + machine.net_name).run("ss", "-ltn")


def key_of(machine):
    return server.must("GET", "/api/v1/nodes/" + machine.name)["metadata"].get("annotations", {}).get(KEY)


mesh.until("the pods talk", lambda: a.ask(only_b, seconds=1) == "b" and b.ask(only_a, seconds=1) == "a")
check(is_readable_on_the_wire(a, only_b), "without the label, their data can be read on the network")
check(not is_listening(server) and not key_of(server), "and there is no proxy")
older = a.connect(only_b)
older.recv(100)

mesh.set_member("shop")
answers = []
mesh.until("both nodes publish their keys", lambda: answers.extend(a.ask(only_b) + b.ask(only_a) for _ in range(20)) or (key_of(server) and key_of(agent)))
check(set(answers) == {"ba"}, f"no connection fails meanwhile: {set(answers)}")
mesh.until("the pods' connections are encrypted", lambda: not is_readable_on_the_wire(a, only_b) and not is_readable_on_the_wire(b, only_a))
for client, addresses in (a, [only_b, *b.addresses, outside.addresses[0]]), (b, [only_a, *a.addresses]):
    for address in addresses:
        check(not is_readable_on_the_wire(client, address), f"from {client} to {address} nothing can be read")
manual = mesh.service("shop/manual", {})
server.must("POST", "/apis/discovery.k8s.io/v1/namespaces/shop/endpointslices", {
    "metadata": {"name": "manual", "labels": {"kubernetes.io/service-name": "manual"}}, "addressType": "IPv4",
    "ports": [{"name": "echo", "port": ECHO_PORT}], "endpoints": [{"addresses": a.addresses[:1]}]})
mesh.until("a Service without a selector works", lambda: b.ask(manual) == "a")
check(not is_readable_on_the_wire(b, manual), "and is encrypted")
with b.connect(only_a) as connection:
    connection.recv(100)
    server.patch(b.url, {"metadata": {"labels": {LABEL: "none"}}})
    check(is_reset(connection), "a pod that opts out loses its proxied connections")
mesh.until("and its new ones are direct", lambda: b.ask(only_a) == "a" and is_readable_on_the_wire(b, only_a))
server.patch(b.url, {"metadata": {"labels": {LABEL: None}}})
mesh.until("and in again", lambda: b.ask(only_a) == "a" and not is_readable_on_the_wire(b, only_a))
server.must("POST", "/api/v1/namespaces/default/pods", {"metadata": {"name": "port"}, "spec": {"nodeName": server.name, "containers": [
    {"name": "c", "image": "skerry.local/busybox:1", "command": ["sleep", "999"], "ports": [{"containerPort": 80, "hostPort": 15008}]}]}})
server.kubectl("wait", "--for=condition=Ready", "pod/port")
check(b.ask(only_a) == "a", "a host port does not take the tunnels' port")
check(echoes(older, b"still here"), "a connection from before goes on")
check(outside.ask(only_a) == "a", "a pod outside the mesh still gets in")
check(b.ask(only_b) == "b", "a pod reaches itself through its Service")
check(len({b.ask(sticky) for _ in range(10)}) == 1, "session affinity holds")
check({b.ask(local) for _ in range(10)} == {"b"}, "a local traffic policy holds")
check(b.ask(nobody) == "reset", "a Service without pods resets the connection")
check(b.ask(a.addresses[0], 7999) == "reset", "so does a closed port")
check("10.43.0.1" in server.kubectl("exec", "-n", "shop", "b", "--", "nslookup", "-type=a", "kubernetes.default.svc.cluster.local"), "DNS works")
with b.connect("10.43.0.1", 443) as api:
    check(ssl._create_unverified_context().wrap_socket(api).version(), "and so does the API server")

with b.connect(only_a) as connection:
    data = os.urandom(20 << 20)
    in_background(lambda: (connection.sendall(data), connection.shutdown(socket.SHUT_WR)))
    check(connection.makefile("rb").read() == b"a\n" + data, "20 MB go both ways, past a half-close")
with a.listen(7001) as listener, b.connect(a.addresses[0], 7001) as connection:
    accepted = listener.accept()[0]
    accepted.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    accepted.sendall(b"half")
    check(connection.recv(4) == b"half", "half of a stream arrives")
    accepted.close()
    check(is_reset(connection), "and a reset stays a reset")

# A client with another key, where the other node's proxy would connect from.
keys = temp_dir()
sh("openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=other", "-keyout", f"{keys}/key", "-out", f"{keys}/crt")
context = ssl._create_unverified_context(certfile=f"{keys}/crt", keyfile=f"{keys}/key")
with inside("/run/netns/" + agent.net_name):
    tunnel = context.wrap_socket(socket.create_connection((a.addresses[0].rpartition(".")[0] + ".1", 15008), 10))
tunnel.sendall(f"{b.addresses[0]} {a.addresses[0]} {ECHO_PORT} shop/default\n".encode())
check(tunnel.recv(10) == b"D", "a tunnel with an unknown key is denied")
code, refusal = server.admin("PATCH", "/api/v1/nodes/two", {"metadata": {"annotations": {KEY: "0" * 64}}}, headers={"Content-Type": "application/merge-patch+json"})
check(code == 403 and KEY in refusal["message"], "only a node sets its key")
key = key_of(agent)
server.patch("/api/v1/nodes/two", {"metadata": {"annotations": {KEY: None}}})
mesh.until("a removed key is published again", lambda: key_of(agent) == key and a.ask(only_b) == "b" and b.ask(only_a) == "a")

held = b.connect(only_a)
held.recv(100)
for machine in agent, server:
    machine.stop()
    check(echoes(held, b"x") and b.ask(only_a) == "a", f"the mesh works while Skerry is stopped on {machine}")
    machine.start()
    late = Pod(server, f"shop/late-{machine}", machine).find()
    check(late.ask(only_a) == "a" and late.ask(only_b) == "b", "after the restart, a new pod's first connections work")
    check(echoes(held, b"y"), "and the connection is still open")

server.stop()
agent.lose_power()
agent.start()
b.find()
check(poll(lambda: b.ask(only_a, seconds=1) == "a" and a.ask(only_b, seconds=1) == "b"), "a node that reboots without its server rejoins the mesh")
check(not is_readable_on_the_wire(b, only_a), "and still encrypts")
server.start()

mesh.set_member("shop", False)
mesh.until("without the label, the proxies end", lambda: not is_listening(server) and not is_listening(agent))
mesh.until("and the pods talk directly", lambda: a.ask(only_b, seconds=1) == "b" and b.ask(only_a, seconds=1) == "a")
mesh.until("and nothing stays published", lambda: not server.must("GET", "/apis/skerry.io/v1/networkidentities")["items"])
done()
