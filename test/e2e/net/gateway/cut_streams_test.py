#!/usr/bin/env python3
"""A stream without framing that is cut short does not look complete on the other side of the proxy."""
import os
import signal
import socket
import struct

from gates import CORE, IP, Gates, check, done, listener, to


def connect(port):
    """The client's and the pod's end of a connection that has carried a byte."""
    def attempt():
        client = socket.socket()
        client.settimeout(60)
        if client.connect_ex(("127.0.0.1", port)) != 0:
            return client.close()
        try:
            return client, pod.accept()[0]
        except TimeoutError:
            return client.close()
    client, served = s.until("a connection reaches the pod", attempt)
    served.settimeout(60)
    client.sendall(b"?")
    assert served.recv(1) == b"?"
    return client, served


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
s.gateway("streams", listener("tcp", "TCP", 7000))
s.route("tcp", "streams", {"backendRefs": [to("raw")]}, kind="TCPRoute", section="tcp")
s.address("streams")
port = s.must("GET", CORE + "services/gateway-streams")["spec"]["ports"][0]["nodePort"]

for side, name in enumerate(("the client", "the pod")):
    for finish, is_whole in (socket.socket.close, True), (reset, False):
        ends = connect(port)
        ends[side].sendall(b"data")
        finish(ends[side])
        check(looks_complete(ends[1 - side]) == is_whole, f"{'an orderly end' if is_whole else 'a reset'} of {name} is passed on")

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
