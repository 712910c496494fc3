"""A shop's LAN of both families: a server with a node, a client, and on request a second node. Pods only sleep: the test opens sockets in them."""
import os, select, struct, sys, threading
sys.path.insert(1, os.path.dirname(os.path.abspath(__file__)) + "/../../storage/claims")
from machines import *
from pods import shell

SERVICES, MAPS = "/api/v1/namespaces/default/services", "/api/v1/namespaces/kube-system/configmaps"
IP6, CLIENT, CLIENT6 = "fd98:7::2", "10.98.7.50", "fd98:7::50"


def socket_in(net, family, kind=socket.SOCK_STREAM, protocol=0):
    """`net`: the path of a network namespace."""
    own, other = os.open("/proc/thread-self/ns/net", os.O_RDONLY), os.open(net, os.O_RDONLY)
    try:
        assert libc.setns(other, CLONE_NEWNET) == 0
        return socket.socket(family, kind, protocol)
    finally:
        libc.setns(own, CLONE_NEWNET)
        os.close(own)
        os.close(other)


def family_of(address):
    return socket.AF_INET6 if ":" in address else socket.AF_INET


def ask(net, address, port, timeout=1, family=None):
    """The name of who answers, and whom it takes us for; None if nobody does."""
    with socket_in(net, family or family_of(address)) as s:
        s.settimeout(timeout)
        try:
            s.connect((address, port))
            return tuple(s.recv(200).decode().split()) or None
        except OSError:
            return None


def who(*where, **options):
    return (ask(*where, **options) or [None])[0]


def sctp_arrives(net, address, port, pod):
    """An INIT made by hand: the kernel may lack SCTP's sockets."""
    head, chunk = struct.pack("!HHI", 1024 + secrets.randbelow(60000), port, 0), struct.pack("!BBHIIHHI", 1, 0, 20, 1, 65536, 1, 1, 1)
    crc = 0xffffffff
    for byte in head + bytes(4) + chunk:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ 0x82f63b78 * (crc & 1)
    with socket_in(net, family_of(address), socket.SOCK_RAW, 132) as out, socket_in(pod, family_of(address), socket.SOCK_RAW, 132) as there:
        out.sendto(head + struct.pack("<I", crc ^ 0xffffffff) + chunk, (address, 0))
        return select.select([there], [], [], 0.5)[0]


def answer(net, name, port):
    """Over TCP and UDP, in both families."""
    tcp, udp = socket_in(net, socket.AF_INET6), socket_in(net, socket.AF_INET6, socket.SOCK_DGRAM)
    tcp.bind(("::", port))
    udp.bind(("::", port))
    tcp.listen(128)

    def streams():
        while True:
            peer, where = tcp.accept()
            with peer:
                try:
                    peer.send(("%s %s" % (name, where[0].removeprefix("::ffff:"))).encode())
                except OSError:
                    pass

    def datagrams():
        while True:
            udp.sendto(name.encode(), udp.recvfrom(100)[1])
    for work in (streams, datagrams):
        threading.Thread(target=work, daemon=True).start()


class Shop(Cluster):
    def __init__(self, *flags):
        net = Net()
        sh("ip", "addr", "add", IP6 + "/64", "dev", "eth0", "nodad")
        sh("ip", "-6", "route", "add", "default", "via", "fd98:7::1")
        super().__init__("--cluster-cidr=10.42.0.0/16,fd00:42::/56", "--service-cidr=10.43.0.0/16,fd00:43::/112", "--node-ip=%s,%s" % (IP, IP6), *flags,
                         node=True, net=False)
        self.net, self.here = net, "/run/netns/" + net.name
        self.switch = Switch(self)
        self.client_name = namespace(net.name + "-client")
        self.client = "/run/netns/" + self.client_name
        for command in ("link add eth0 type veth peer name client netns " + self.switch.name, "addr add %s/24 dev eth0" % CLIENT,
                        "addr add %s/64 dev eth0 nodad" % CLIENT6, "link set eth0 up",
                        # It believes what it knows of its neighbours for an hour, unless it is told better.
                        "ntable change name arp_cache dev eth0 base_reachable 3600000", "ntable change name ndisc_cache dev eth0 base_reachable 3600000"):
            sh("ip", "-n", self.client_name, *command.split())
        self.switch.plug("client")

    def explain(self):
        return self.kubectl("get", "services,endpointslices", "-o", "wide", check=False) + sh("ip", "addr").stdout + sh("nft", "list", "ruleset", check=False).stdout + super().explain()

    def second_node(self, *flags):
        agent = Agent(self, self.switch, 2, "--images-dir", IMAGES, *flags)
        agent.net_name = self.net.name + "-node-2"
        agent.here = "/run/netns/" + agent.net_name
        sh("ip", "-n", agent.net_name, "addr", "add", "fd98:7::12/64", "dev", "eth0", "nodad")
        sh("ip", "-n", agent.net_name, "-6", "route", "add", "default", "via", "fd98:7::1")
        return agent

    def cut(self, port):
        """Its cable stays in."""
        sh("ip", "-n", self.switch.name, "link", "set", port, "nomaster")

    def pod(self, name, node, ports=(), **labels):
        """Its network namespace, in which port 8080 answers."""
        mark = str(10 ** 8 + secrets.randbelow(10 ** 8))
        self.wait("pod %s is made" % name, lambda: self.admin("POST", PODS, {"metadata": {"name": name, "labels": {"pod": name, **labels}}, "spec": {
            "nodeName": node, "terminationGracePeriodSeconds": 0, "containers": [{**shell("exec sleep " + mark), "ports": ports}]}})[0] == 201)
        pid = self.wait("pod %s runs" % name, lambda: sh("pgrep", "-f", "^sleep " + mark, check=False).stdout.split())[0]
        net = "/proc/%s/ns/net" % pid
        answer(net, name, 8080)
        return net

    def pools(self, **pools):
        self.admin("POST", MAPS, {"metadata": {"name": "skerry-address-pools"}})
        self.patch(MAPS, "skerry-address-pools", data=pools)

    def balance(self, name, port, selector, **spec):
        return self.must("POST", SERVICES, {"metadata": {"name": name}, "spec": {
            "type": "LoadBalancer", "ipFamilyPolicy": "RequireDualStack", "selector": selector,
            "ports": [{"name": p.lower(), "protocol": p, "port": port, "targetPort": 8080} for p in ("TCP", "UDP")], **spec}})["spec"]

    def addresses(self, name):
        return [entry["ip"] for entry in self.get(SERVICES, name, "status", "loadBalancer", "ingress") or []]

    def told(self, name, reason):
        return any(e["involvedObject"]["name"] == name and e["reason"] == reason for e in self.must("GET", "/api/v1/events")["items"])


def holds(net_name, address):
    return bool(sh("ip", "-n", net_name, "addr", "show", "to", address).stdout)
