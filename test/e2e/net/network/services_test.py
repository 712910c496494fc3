#!/usr/bin/env python3
"""Services behave as with kube-proxy, with either data plane and in both families (docs/networking/services.md)."""
import os
import socket
import threading

from lib import IP, Host, Net, Server, check, done, inside, new_host, poll, sh

SERVICES, PODS = "/api/v1/namespaces/default/services", "/api/v1/namespaces/default/pods"
SLICES = "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices"
IP6, CLIENT = "fd98:7::2", {"IPv4": "10.98.7.1", "IPv6": "fd98:7::1"}
READY, TERMINATING = {"ready": True}, {"ready": False, "serving": True, "terminating": True}

net = Net()
node, lan = Host("/run/netns/" + net.name), new_host(net.name + "-lan")
node.ip("link set gate netns " + lan.name, f"addr add {IP6}/64 dev eth0 nodad")
lan.ip("link set gate up", f"addr add {CLIENT['IPv4']}/24 dev gate", f"addr add {CLIENT['IPv6']}/64 dev gate",
       "route add 10.43.0.0/16 via " + IP, "route add fd00:43::/112 via " + IP6)
s = Server("--cluster-cidr=10.42.0.0/16,fd00:42::/56", "--service-cidr=10.43.0.0/16,fd00:43::/112", f"--node-ip={IP},{IP6}",
           node=True, net=False)
s.wait_node()
s.account_token()


def answer_datagrams(server, name):
    while True:
        server.sendto(name, server.recvfrom(100)[1])


def answer_connections(server, name):
    while True:
        with server.accept()[0] as connection:
            connection.send(name)


def start_pod(name):
    """Its network namespace, in which port 8080 answers with the pod's name."""
    directory = s.dir + "/run/netns/"
    before = set(os.listdir(directory)) if os.path.isdir(directory) else set()
    container = {"name": "c", "image": "skerry.local/busybox:1", "command": ["sleep", "3600"]}
    s.must("POST", PODS, {"metadata": {"name": name}, "spec": {"containers": [container]}})
    addresses = s.until(f"pod {name} has addresses", lambda: s.must("GET", f"{PODS}/{name}")["status"].get("podIPs"))
    pod = Host(directory + (set(os.listdir(directory)) - before).pop())
    pod.addresses = dict(zip(CLIENT, (entry["ip"] for entry in addresses)))
    with inside(pod.path):
        tcp, udp = socket.create_server(("::", 8080), family=socket.AF_INET6, dualstack_ipv6=True), socket.socket(socket.AF_INET6, socket.SOCK_DGRAM)
    udp.bind(("::", 8080))
    threading.Thread(target=answer_connections, args=(tcp, name.encode()), daemon=True).start()
    threading.Thread(target=answer_datagrams, args=(udp, name.encode()), daemon=True).start()
    return pod


def create_service(name):
    ports = [{"name": protocol.lower(), "protocol": protocol, "port": 80} for protocol in ("TCP", "UDP")]
    spec = {"ipFamilyPolicy": "RequireDualStack", "ports": ports}
    for family in CLIENT:
        s.must("POST", SLICES, {"metadata": {"name": f"{name}-{family.lower()}", "labels": {"kubernetes.io/service-name": name}},
                                "addressType": family, "endpoints": [], "ports": [port | {"port": 8080} for port in ports]})
    return s.must("POST", SERVICES, {"metadata": {"name": name}, "spec": spec})["spec"]["clusterIPs"]


def set_endpoints(service, **conditions):
    for family in CLIENT:
        endpoints = [{"addresses": [pods[name].addresses[family]], "conditions": state} for name, state in conditions.items()]
        s.patch(f"{SLICES}/{service}-{family.lower()}", {"endpoints": endpoints})


def outcome(exchange):
    try:
        return exchange().decode()
    except ConnectionRefusedError:
        return "refused"
    except OSError as error:
        return str(error)


def ask(host, address, kind=socket.SOCK_STREAM):
    with host.socket(address, kind) as client:
        def exchange():
            client.connect((address, 80))
            if kind == socket.SOCK_DGRAM:
                client.send(b"?")
            return client.recv(100)
        return outcome(exchange)


def all_get(expected, hosts, addresses, kinds=(socket.SOCK_STREAM, socket.SOCK_DGRAM)):
    return lambda: all(ask(host, address, kind) == expected for host in hosts for address in addresses for kind in kinds)


class Flow:
    """One UDP socket that is used again and again."""

    def __init__(self, host, address, connected):
        self.socket, self.address, self.connected = host.socket(address, socket.SOCK_DGRAM), (address, 80), connected
        if connected:
            self.socket.connect(self.address)

    def exchange(self):
        if self.connected:
            self.socket.send(b"?")
        else:
            self.socket.sendto(b"?", self.address)
        return self.socket.recv(100)

    def drain(self):
        """Drops an answer that came after its timeout, and an error that is still queued."""
        self.socket.setblocking(False)
        while outcome(lambda: self.socket.recv(100)) in ("refused", *pods):
            pass
        self.socket.settimeout(2)

    def ask(self):
        self.drain()
        return outcome(self.exchange)


def check_data_plane(name):
    addresses, clients = create_service(name), (node, lan, pods["a"])
    s.until("a Service without endpoints refuses local and routed connections", all_get("refused", clients, addresses, [socket.SOCK_STREAM]))
    s.until("and datagrams", all_get("refused", [lan], addresses[:1], [socket.SOCK_DGRAM]))
    set_endpoints(name, a=READY)
    s.until("the node, the LAN and the pod itself reach the pod", all_get("a", clients, addresses))

    flows = [Flow(host, address, connected) for host in clients for address in addresses for connected in (True, False)]
    s.until("UDP flows begin", lambda: all(flow.ask() == "a" for flow in flows))
    set_endpoints(name, a=TERMINATING, b=READY)
    s.until("new connections go to the ready pod", all_get("b", clients, addresses))
    check([flow.ask() for flow in flows] == ["a"] * len(flows), "flows stay with the terminating pod while it serves")
    set_endpoints(name, b=READY)
    s.until("and move when it is gone", lambda: all(flow.ask() == "b" for flow in flows))

    set_endpoints(name, a=READY, b=READY)
    s.until("both pods get flows", lambda: ask(node, addresses[0], socket.SOCK_DGRAM) == "a")
    flow = Flow(node, addresses[0], connected=False)
    check(len({flow.ask() for _ in range(30)}) == 1, "all datagrams of an unconnected socket go to one pod")

    set_endpoints(name, b=READY)
    s.patch(f"{SLICES}/{name}-ipv4", {"metadata": {"labels": {"service.kubernetes.io/headless": ""}}})
    s.until("a slice with the headless label is ignored", all_get("refused", [node, lan], addresses[:1], [socket.SOCK_STREAM]))
    s.patch(f"{SERVICES}/{name}", {"metadata": {"labels": {"service.kubernetes.io/service-proxy-name": "other"}}})
    s.until("a Service of another proxy has no rules", lambda: addresses[1] + " " not in sh("nft", "list", "ruleset").stdout)
    check(ask(node, addresses[1]) != "b", "and is not served")


pods = {name: start_pod(name) for name in "ab"}
check_data_plane("auto")
timeouts = [node.sysctl("netfilter/nf_conntrack_tcp_timeout_" + name) for name in ("close_wait", "established")]
check(timeouts == ["3600", "86400"], f"conntrack has kube-proxy's timeouts: {timeouts}")

addresses = create_service("offline")
set_endpoints("offline", a=READY)
node.ip("route del default")
s.until("a host without a default route reaches Services", all_get("a", [node], addresses))
node.ip("route add default via " + CLIENT["IPv4"])
check(poll(lambda: "10.43.0.0/16" not in node.ip("route")), "the route that this took goes when there is another")

s.stop()
node.sysctl("netfilter/nf_conntrack_tcp_timeout_close_wait", "99")
s.argv += ["--service-proxy", "nftables"]
s.start()
check_data_plane("nftables")
check(node.sysctl("netfilter/nf_conntrack_tcp_timeout_close_wait") == "99", "a timeout that the administrator has set stays")
done()
