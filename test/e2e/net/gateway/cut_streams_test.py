#!/usr/bin/env python3
"""A stream without framing that is cut short does not look complete on the other side of the proxy."""
import contextlib
import os
import signal
import socket
import struct

from gates import CORE, IP, Gates, check, done, listener, sh, to


def connect(port, server_name=None):
    """The client's and the pod's end of a connection. Earlier attempts may still reach the pod, so each has a token."""
    def attempt():
        token = os.urandom(8)
        with contextlib.suppress(OSError):
            client = socket.create_connection(("127.0.0.1", port), timeout=60)
            if server_name:
                client = s.context().wrap_socket(client, server_hostname=server_name)
            client.sendall(token)
            while True:
                served = pod.accept()[0]
                served.settimeout(60)
                if served.recv(8) == token:
                    return client, served
        return None
    return s.until("a connection reaches the pod", attempt)


def reset(end):
    end.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    end.close()


def looks_complete(end):
    try:
        while end.recv(1 << 16):
            pass
        return True
    except ConnectionResetError:
        return False


s = Gates()
s.wait_node()
pod = socket.create_server((IP, 0))
pod.settimeout(3)
s.service("raw", pod.getsockname()[1])
s.certificate("till")
s.gateway("streams", listener("tcp", "TCP", 7000), listener("tls", "TLS", 7001, "till"))
s.route("tls", "streams", {"backendRefs": [to("raw")]}, kind="TLSRoute", section="tls", hostnames=["till.test"])
s.route("tcp", "streams", {"backendRefs": [to("raw")]}, kind="TCPRoute", section="tcp")
s.address("streams")
ports = {one["port"]: one["nodePort"] for one in s.must("GET", CORE + "services/gateway-streams")["spec"]["ports"]}
port = ports[7000]

for side, name in enumerate(("the client", "the pod")):
    for finish, is_whole in (socket.socket.close, True), (reset, False):
        ends = connect(port)
        ends[side].sendall(b"data")
        finish(ends[side])
        check(looks_complete(ends[1 - side]) == is_whole, f"{'an orderly end' if is_whole else 'a reset'} of {name} is passed on")
for finish, is_whole in (lambda end: end.shutdown(socket.SHUT_WR), True), (reset, False):
    client, served = connect(ports[7001], "till.test")
    finish(client)
    check(looks_complete(served) == is_whole, f"so is {'an end without close_notify' if is_whole else 'a reset'} of a TLS client")

client, served = connect(port)
client.shutdown(socket.SHUT_WR)
served.sendall(bytes(200_000))
served.close()
own_end = f"sport = :{port} and dport = :{client.getsockname()[1]}"
s.until("the proxy does not keep a finished connection whose client reads nothing", lambda: "pid=" not in sh("ss", "-Htnp", own_end).stdout)
check(len(client.makefile("rb").read()) == 200_000, "but the client still gets all of it")

s.ingress("old", "raw")
s.pod("web")
s.ingress("later", "web")
s.serves("later")
old = socket.create_connection((IP, 80), timeout=60)
old.sendall(b"GET / HTTP/1.0\r\nHost: old\r\n\r\n")
pod.settimeout(60)
responding = pod.accept()[0]
responding.sendall(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n4\r\nhalf\r\n")
received = b""
while not received.endswith(b"half"):
    received += old.recv(1) or b"?half"
check(received.endswith(b"\r\nhalf"), "an HTTP/1.0 client gets the start of a body without a length")
ends = connect(port)
for pid in s.proxies():
    os.kill(pid, signal.SIGKILL)
check(not any(map(looks_complete, (*ends, old))), "if the proxy is killed, all of them see a reset")
done()
