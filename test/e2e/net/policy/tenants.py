"""A cluster whose pods only sleep: the test itself opens sockets in their network namespaces."""
import errno, os, select, struct, sys, threading
sys.path.insert(1, os.path.dirname(os.path.abspath(__file__)) + "/../../storage/claims")
from machines import *

POLICIES = "/apis/networking.k8s.io/v1/namespaces/%s/networkpolicies"
ADMIN = "/apis/policy.networking.k8s.io/v1alpha1/adminnetworkpolicies"
BASELINE = "/apis/policy.networking.k8s.io/v1alpha1/baselineadminnetworkpolicies"


def family(address):
    return socket.AF_INET6 if ":" in address else socket.AF_INET


def labelled(**labels):
    return {"matchLabels": labels}


def named(ns):
    return {"matchLabels": {"kubernetes.io/metadata.name": ns}}


class Place:
    """A network namespace."""

    def __init__(self, name, path, addresses):
        self.name, self.path, self.addresses, self.listeners = name, path, addresses, {}

    def __repr__(self):
        return self.name

    def open(self, *kind):
        own, there = os.open("/proc/thread-self/ns/net", os.O_RDONLY), os.open(self.path, os.O_RDONLY)
        try:
            assert libc.setns(there, CLONE_NEWNET) == 0
            return socket.socket(*kind)
        finally:
            assert libc.setns(own, CLONE_NEWNET) == 0
            os.close(own), os.close(there)

    def run(self, *argv):
        return sh("nsenter", "--net=" + self.path, *argv).stdout

    def listen(self, port, kind=socket.SOCK_STREAM):
        if (port, kind) not in self.listeners:
            s = self.listeners[port, kind] = self.open(socket.AF_INET6, kind)
            s.bind(("::", port))
            s.setblocking(False)
            if kind == socket.SOCK_STREAM:
                s.listen(4096)
        return self.listeners[port, kind]

    def address_like(self, other):
        return next(a for a in self.addresses if family(a) == family(other))


def drain(s):
    """What has come: datagrams, or the addresses of those who connected."""
    got = []
    try:
        while True:
            if s.type == socket.SOCK_DGRAM:
                got.append(s.recv(65536))
            else:
                connection, peer = s.accept()
                connection.close()
                got.append(peer[0].removeprefix("::ffff:"))
    except BlockingIOError:
        return got


def connects(attempts, expected):
    """Which of {name: (place, address, port)} get through. Those that are not expected have as long as the others, and some more."""
    sockets = {}
    for name, (place, address, port) in attempts.items():
        s = sockets[name] = place.open(family(address), socket.SOCK_STREAM)
        s.setblocking(False)
        s.connect_ex((address, port))

    def through():
        return {name for name, s in sockets.items() if s.getsockopt(socket.IPPROTO_TCP, socket.TCP_INFO, 1)[0] in (1, 8)}
    poll(lambda: through() >= expected, 2)
    time.sleep(0.05)
    got = through()
    for s in sockets.values():
        s.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
        s.close()
    return got


class Tenants(Cluster):
    def pod(self, ns, name, node, first="true", **labels):
        self.must("POST", "/api/v1/namespaces/%s/pods" % ns, {"metadata": {"name": name, "labels": {"app": name, **labels}}, "spec": {
            "nodeName": node, "automountServiceAccountToken": False, "terminationGracePeriodSeconds": 0,
            "containers": [{"name": "c", "image": "skerry.local/busybox:1", "imagePullPolicy": "Never", "ports": [{"name": "http", "containerPort": 80}],
                            "env": [{"name": "WHO", "value": "%s/%s/%s" % (self.instance, ns, name)}],
                            "command": ["sh", "-c", first + "; exec sleep 100000"]}]}})

    def place(self, ns, name):
        """Of a pod, once it sleeps. The server is not asked."""
        def find():
            for process in glob.glob("/proc/[0-9]*"):
                try:
                    if open(process + "/cmdline").read().startswith("sleep\0") and \
                            "WHO=%s/%s/%s\0" % (self.instance, ns, name) in open(process + "/environ").read():
                        return process + "/ns/net"
                except (OSError, ValueError):
                    pass
        place = Place(ns + "/" + name, poll(find) or require("%s/%s runs" % (ns, name), find, 1, self.explain), [])
        link = json.loads(place.run("ip", "-j", "addr", "show", "eth0"))[0]
        place.mac, place.addresses = link["address"], [a["local"] for a in link["addr_info"] if a.get("scope") == "global"]
        return place

    def policy(self, ns, name, pods, **rules):
        self.put(POLICIES % ns, {"apiVersion": "networking.k8s.io/v1", "kind": "NetworkPolicy", "metadata": {"name": name}, "spec": {
            "podSelector": pods, "policyTypes": [direction.title() for direction in rules], **rules}})

    def put(self, path, body):
        self.must("PATCH", "%s/%s?fieldManager=test&force=true" % (path, body["metadata"]["name"]), json.dumps(body),
                  headers={"Content-Type": "application/apply-patch+yaml"})

    def expect(self, what, attempts, expected):
        """In time exactly these get through."""
        last = [set()]

        def holds():
            last[0] = connects(attempts, expected)
            return last[0] == expected
        require(what, holds, 90, lambda: "too many: %s\ntoo few: %s\n%s" % (last[0] - expected, expected - last[0], self.tail(2000)))
