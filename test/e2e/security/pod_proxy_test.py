#!/usr/bin/env python3
"""pods/proxy and services/proxy lead to pods, not to what only the API server can reach, and do not tell who the caller is."""
from lib import *
import threading

s = Server()
code, answer, cert = s.join("n2")
s.call("POST", "/api/v1/nodes", {"metadata": {"name": "n2"}}, cert=cert)
s.namespace("low")
token = s.account_token("low", "editor", role="edit")
merge = {"Content-Type": "application/merge-patch+json"}


class Pod:
    """Somebody who listens at an address, and what he was asked."""

    def __init__(self, address):
        self.asked = []
        self.listener = socket.create_server((address, 8099))
        threading.Thread(target=self.serve, daemon=True).start()

    def serve(self):
        while True:
            c, _ = self.listener.accept()
            self.asked.append(c.recv(65536).decode())
            c.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nhello")
            c.close()


def says(ip):
    return s.call("PATCH", "/api/v1/namespaces/low/pods/p/status", json.dumps({"status": {"podIP": ip, "podIPs": [{"ip": ip}], "phase": "Running"}}), cert=cert, headers=merge)[0]


def through(path, headers=None, **kw):
    return s.call("GET", "/api/v1/namespaces/low/" + path + "/proxy/", headers=headers, raw=True, **kw)


s.call("POST", "/api/v1/namespaces/low/pods", {"metadata": {"name": "p"}, "spec": {"nodeName": "n2", "containers": [{"name": "c", "image": "x"}]}}, token=token)
strangers = [Pod("127.0.0.1"), Pod(IP)]
for ip in ("127.0.0.1", "169.254.7.7", IP):
    check(says(ip) == 200 and through("pods/p:8099", token=token)[0] == 400, "a pod whose node says it has %s is not asked" % ip)
s.must("POST", "/api/v1/namespaces/low/services", {"metadata": {"name": "s"}, "spec": {"ports": [{"port": 80, "targetPort": 8099}]}})
s.must("POST", "/apis/discovery.k8s.io/v1/namespaces/low/endpointslices", {
    "metadata": {"name": "s-1", "labels": {"kubernetes.io/service-name": "s"}}, "addressType": "IPv4", "ports": [{"port": 8099}],
    "endpoints": [{"addresses": [IP], "targetRef": {"kind": "Pod", "name": "p", "namespace": "low"}}]})
check(through("services/s", token=token)[0] == 503, "nor an endpoint that somebody wrote by hand")
check(not any(p.asked for p in strangers), "nobody else was asked anything")

cidr = None
for _ in range(300):
    cidr = s.must("GET", "/api/v1/nodes/n2")["spec"].get("podCIDR")
    if cidr:
        break
    time.sleep(0.1)
address = cidr.rsplit(".", 1)[0] + ".9"
sh("ip", "-n", s.net.name, "addr", "add", address + "/32", "dev", "lo")
pod = Pod(address)
says(address)
check(through("pods/p:8099", token=token) == (200, b"hello"), "a pod's own address is")
protocol = "base64url.bearer.authorization.k8s.io." + base64.urlsafe_b64encode(token.encode()).decode().rstrip("=")
through("pods/p:8099", {"Sec-WebSocket-Protocol": protocol + ", chat", "Connection": "Upgrade", "Upgrade": "websocket"})
told = "".join(pod.asked)
check(len(pod.asked) == 2 and "chat" in told and protocol not in told and token not in told, "and does not get the caller's token")
done()
