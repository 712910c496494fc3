#!/usr/bin/env python3
"""Whoever may read one pod's log must not speak to the node with the API server's certificate (CVE-2018-1002105)."""
import threading
from lib import *

s = Server()
code, identity, _ = s.join("fake", [IP])
assert code == 200, identity
with open(s.dir + "/serving.pem", "w") as f:
    f.write(identity["servingCertificate"] + "\n" + identity["servingKey"])
seen = []


def kubelet(listener, context):
    """Ignores every upgrade, keeps its connections open, and writes down whatever comes."""
    def serve(raw):
        try:
            c = context.wrap_socket(raw, server_side=True)
            got = b""
            while block := c.recv(65536):
                got += block
                seen.append(block)
                if got.count(b"\r\n\r\n") == 1 and got.endswith(b"\r\n\r\n"):
                    c.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\na log")
        except OSError:
            pass
    while True:
        threading.Thread(target=serve, args=(listener.accept()[0],), daemon=True).start()


listener = socket.create_server((IP, 0))
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(s.dir + "/serving.pem")
threading.Thread(target=kubelet, args=(listener, context), daemon=True).start()

s.must("POST", "/api/v1/nodes", {"metadata": {"name": "fake"}})
status = {"addresses": [{"type": "InternalIP", "address": IP}], "daemonEndpoints": {"kubeletEndpoint": {"Port": listener.getsockname()[1]}}}
s.must("PATCH", "/api/v1/nodes/fake/status", {"status": status}, headers={"Content-Type": "application/merge-patch+json"})
s.namespace("low")
s.must("POST", "/api/v1/namespaces/low/pods", {"metadata": {"name": "p"}, "spec": {"nodeName": "fake", "containers": [{"name": "c", "image": "i"}]}})
viewer = s.account_token("low", "viewer", role="view")
editor = s.account_token("low", "editor", role="edit")

for who, token, path, passes_on in (("a reader of logs", viewer, "log", False), ("who may exec", editor, "exec?command=id&stdout=1", True)):
    del seen[:]
    c = s.connect()
    c.sendall(("GET /api/v1/namespaces/low/pods/p/%s HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer %s\r\nConnection: Upgrade\r\nUpgrade: nothing\r\n\r\n" % (path, token)).encode())
    answer = b""
    while not answer.endswith(b"a log") and (block := c.recv(65536)):
        answer += block
    check(b" 200 " in answer and answer.endswith(b"a log"), "%s gets the node's answer" % who)
    try:
        c.sendall(b"POST /run/victim/p/c?cmd=id HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n")
        while c.recv(65536):
            pass
    except OSError:
        pass
    c.close()
    got = b"".join(seen)
    check(b"/run/" not in got, "%s does not reach the node with a second request" % who)
    check((b"Upgrade: nothing" in got) == passes_on, "%s: the upgrade is %spassed on" % (who, "" if passes_on else "not "))
done()
