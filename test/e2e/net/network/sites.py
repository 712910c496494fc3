"""A cluster over two sites, and sockets in its pods.

    node-1 (the server), node-2 -- switch and router -- a link of 1400 bytes -- far router -- node-3

The far router drops fragments, as many firewalls do.
"""
import contextlib, os, sys
sys.path.insert(1, os.path.dirname(os.path.abspath(__file__)) + "/../../security")
from lib import *

NODES, PODS = "/api/v1/nodes/", "/api/v1/namespaces/default/pods"
NARROW = 1400


@contextlib.contextmanager
def inside(path):
    with open("/proc/thread-self/ns/net") as own, open(path) as other:
        assert libc.setns(other.fileno(), CLONE_NEWNET) == 0
        try:
            yield
        finally:
            libc.setns(own.fileno(), CLONE_NEWNET)


class Host:
    """A network namespace."""

    def __init__(self, path):
        self.path = path

    def run(self, *argv, **options):
        return sh("nsenter", "--net=" + self.path, *argv, **options).stdout

    def ip(self, *commands):
        return self.run("ip", "-batch", "-", input="\n".join(commands) + "\n")

    def nft(self, text):
        return self.run("nft", "-f", "-", input=text)

    def sysctl(self, name, value=None):
        with inside(self.path), open("/proc/sys/net/" + name, "r" if value is None else "w") as f:
            return f.read().strip() if value is None else f.write(value)

    def socket(self, address, kind=socket.SOCK_STREAM):
        with inside(self.path):
            s = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET, kind)
        s.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        s.settimeout(2)
        return s

    def calls(self, other, address, port=7000, at=None, size=20000):
        """The address under which `other`, who listens `at` that address, sees this one; None unless large packets go both ways."""
        try:
            with other.socket(address) as listener, self.socket(address) as client:
                listener.bind(at or (address, port))
                listener.listen()
                client.connect((address, port))
                server, peer = listener.accept()
                with server:
                    server.settimeout(2)
                    for sender, reader in (client, server), (server, client):
                        sender.sendall(bytes(size))
                        left = size
                        while left:
                            left -= len(reader.recv(left))
                    self.segment = client.getsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG)
                return peer[0]
        except OSError:
            return None


def new_host(name):
    sh("ip", "netns", "add", name)
    atexit.register(sh, "ip", "netns", "del", name, check=False)
    host = Host("/run/netns/" + name)
    host.name = name
    for which in "all", "default":
        host.sysctl("ipv6/conf/%s/accept_dad" % which, "0")
    host.ip("link set lo up")
    return host


class Agent(Server):
    def __init__(self, server, host, number, *flags):
        self.name, self.instance, self.dir = "node-%d" % number, server.instance[:-1] + str(number), "%s-%d" % (server.dir, number)
        self.host, self.limit_mb, self.log = host, None, self.dir + "/log.txt"
        os.makedirs(self.dir)
        self.own = ["--data-dir", self.dir + "/data", "--run-dir", self.dir + "/run", "--instance", self.instance]
        self.argv = ["nsenter", "--net=" + host.path, SKERRY, "agent", *self.own, "--server", "https://%s:6443" % IP, "--token", server.join_token(),
                     "--config", "/dev/null", "--log-dir", self.dir + "/log", "--node-name", self.name, "--resolv-conf", "/dev/null",
                     "--images-dir", server.images, *flags]
        self.start(wait=False)
        atexit.register(self.close)

    def close(self):
        self.stop()
        self.host.run(SKERRY, "killall", *self.own, check=False)
        shutil.rmtree(self.dir, ignore_errors=True)


class Sites(Server):
    """`hosts[n]` is the machine of node-n, `pod[n]` the pod on it, with its `addresses`."""

    def __init__(self, node_ip, *flags):
        net = Net()
        self.router, self.far = new_host(net.name + "-r"), new_host(net.name + "-f")
        self.hosts = {1: Host("/run/netns/" + net.name), 2: new_host(net.name + "-2"), 3: new_host(net.name + "-3")}
        self.hosts[1].ip("link set gate netns " + self.router.name, "addr add fd98:7::1:1/64 dev eth0 nodad", "route add default via fd98:7::1")
        self.router.ip("link add switch up type bridge", "link set gate master switch up", "addr add 10.98.7.1/24 dev switch", "addr add fd98:7::1/64 dev switch",
                       "link add two up master switch type veth peer name eth0 netns " + self.hosts[2].name,
                       "link add wan up mtu %d type veth peer name wan mtu %d netns %s" % (NARROW, NARROW, self.far.name),
                       "addr add 10.98.8.1/24 dev wan", "addr add fd98:8::1/64 dev wan", "route add 10.98.9.0/24 via 10.98.8.2", "route add fd98:9::/64 via fd98:8::2")
        self.far.ip("link set wan up", "addr add 10.98.8.2/24 dev wan", "addr add fd98:8::2/64 dev wan", "route add default via 10.98.8.1", "route add default via fd98:8::1",
                    "link add lan up type veth peer name eth0 netns " + self.hosts[3].name, "addr add 10.98.9.1/24 dev lan", "addr add fd98:9::1/64 dev lan")
        self.far.nft("""table inet firewall { chain in { type filter hook prerouting priority -450; ip frag-off & 0x3fff != 0 drop; exthdr frag exists drop; }; }""")
        for router in self.router, self.far:
            router.sysctl("ipv4/ip_forward", "1")
            router.sysctl("ipv6/conf/all/forwarding", "1")
        for n, site in (2, 7), (3, 9):
            self.hosts[n].ip("link set eth0 up", "addr add 10.98.%d.1%d/24 dev eth0" % (site, n), "addr add fd98:%d::1:%d/64 dev eth0" % (site, n),
                             "route add default via 10.98.%d.1" % site, "route add default via fd98:%d::1" % site)
        data = os.path.join(BASE, "s" + secrets.token_hex(3))
        self.images, self.agents, self.pod = data + "/images", {}, {}
        os.makedirs(self.images)
        shutil.copy(IMAGES + "/demo-1.tar", self.images)
        super().__init__(*flags, "--node-ip", node_ip, "--images-dir", self.images, "--tls-san", IP, node=True, net=False, data=data)

    def add_node(self, n, *flags):
        self.agents[n] = Agent(self, self.hosts[n], n, *flags)

    def link(self, n, suffix):
        return "sk" + (self.agents[n] if n > 1 else self).instance + suffix

    def run_pods(self, *numbers):
        """Each has port 7000 as port 7100 of its machine."""
        self.until("there is a service account", lambda: self.admin("GET", "/api/v1/namespaces/default/serviceaccounts/default")[0] == 200)
        seconds = {n: str(10**8 + secrets.randbelow(10**8)) for n in numbers}
        for n in numbers:
            self.until("node-%d has its range" % n, lambda: "podCIDR" in self.admin("GET", NODES + "node-%d" % n)[1].get("spec", {}))
            self.must("POST", PODS, {"metadata": {"name": "pod-%d" % n}, "spec": {"nodeName": "node-%d" % n, "terminationGracePeriodSeconds": 0, "containers": [
                {"name": "c", "image": "skerry.local/demo:1", "command": ["sleep", seconds[n]], "ports": [{"containerPort": 7000, "hostPort": 7100}]}]}})
        for n in numbers:
            self.until("pod-%d runs" % n, lambda: self.must("GET", PODS + "/pod-%d" % n)["status"].get("phase") == "Running")
            pid = self.until("its process is there", lambda: sh("pgrep", "-fx", "sleep " + seconds[n], check=False).stdout.strip())
            self.pod[n] = Host("/proc/%s/ns/net" % pid)
            self.pod[n].addresses = [one["ip"] for one in self.must("GET", PODS + "/pod-%d" % n)["status"]["podIPs"]]

    def talk(self, a, b):
        """In each family, under their own addresses."""
        return all(self.pod[a].calls(self.pod[b], to) == own for own, to in zip(self.pod[a].addresses, self.pod[b].addresses))

    def restart_with(self, *flags):
        self.stop()
        self.argv += flags
        self.start()

    def explain(self):
        return "".join("--- node-%d\n%s%s\n" % (n, self.hosts[n].run("sh", "-c", "ip -br addr; ip route; ip -6 route"), node.tail(2000))
                       for n, node in {1: self, **self.agents}.items())
