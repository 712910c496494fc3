"""Several servers and agents, each in a network namespace of its own, on one switch. The test is one more machine there, never cut off.

    lan = Lan()
    a, b, c = lan.servers(3)                  # --cluster-init, then --server URL --token; node=True: each with its agent
    node = lan.agent(a)
    leader = lan.leader()
    leader.kill(); leader.start(); leader.pause(); leader.resume(); leader.stop()
    lan.cut(a); lan.cut([a], [b]); lan.cut([a], [b, c], one_way=True); lan.heal()

A Machine is a Server of test/lib/server.py: admin(), must(), kubectl(), tail() and the rest speak to that one machine.
"""
import os, sys
sys.path.insert(1, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../security"))
from lib import *

MAPS, PODS, NODES = "/api/v1/namespaces/default/configmaps", "/api/v1/namespaces/default/pods", "/api/v1/nodes"
UNREACHABLE = (OSError, http.client.HTTPException)


class Machine(Server):
    """Nothing runs on it before run(). `disk_mb`: its data directory is a file system of that size."""

    def __init__(self, lan, name, disk_mb=None):
        number = 11 + len(lan.machines)
        lan.machines.append(self)
        self.lan, self.name, self.host, self.port = lan, name, "10.98.7.%d" % number, 6443
        self.url, self.plug, self.net_name = "https://%s:6443" % self.host, "port%d" % number, "%s-%d" % (lan.net.name, number)
        self.instance, self.dir = free_instance(), os.path.join(BASE, "m" + secrets.token_hex(4))
        self.data, self.log, self.kubeconfig = self.dir + "/data", self.dir + "/log.txt", self.dir + "/kubeconfig"
        self.own = ["--data-dir", self.data, "--run-dir", self.dir + "/run", "--instance", self.instance]
        self.kind = self.process = self.limit_mb = self.cgroup = None
        self.node = self.paused = False
        self.disk_mb = disk_mb
        self.inside = ["nsenter", "--net=/run/netns/" + self.net_name]
        os.makedirs(self.data)
        open(self.log, "a").close()
        atexit.register(self.close)
        if disk_mb:
            sh("mount", "-t", "tmpfs", "-o", "size=%dm,mode=700" % disk_mb, "tmpfs", self.data)
        sh("ip", "netns", "add", self.net_name)
        sh("ip", "-n", self.net_name, "-batch", "-", input="link set lo up\nlink add eth0 type veth peer name %s netns %s\naddr add %s/24 dev eth0\n"
           "link set eth0 up\nroute add default via 10.98.7.1\n" % (self.plug, lan.switch, self.host))
        sh("ip", "-n", lan.switch, "link", "set", self.plug, "master", "switch", "up")

    def __repr__(self):
        return self.name

    def set_up(self, kind, *flags, node=False, executable=SKERRY):
        """What start() runs from now on: `skerry server` or `skerry agent`."""
        self.kind, self.node = kind, node or kind == "agent"
        self.argv = [*self.inside, executable, kind, *self.own, "--config", "/dev/null", "--log-dir", self.dir + "/log", "--node-name", self.name,
                     "--node-ip", self.host, "--resolv-conf", "/dev/null"]
        self.argv += ["--write-kubeconfig", self.kubeconfig] if kind == "server" else []
        self.argv += ["--images-dir", IMAGES] if self.node else ["--disable-agent"]
        self.argv += flags

    def run(self, kind, *flags, wait=True, **options):
        self.set_up(kind, *flags, **options)
        self.start(wait)
        return self

    def start(self, wait=True):
        """`wait`: until a server is ready."""
        self.paused = False
        super().start(wait and self.kind == "server")

    def wait_ready(self, seconds=120):
        super().wait_ready(seconds)

    def skerry(self, *argv, timeout=120, **options):
        """A command on this machine, with its data directory."""
        return sh(*self.inside, SKERRY, *argv, "--data-dir", self.data, check=False, timeout=timeout, **options)

    def command(self, *argv, **options):
        return [*self.inside, *super().command(*argv, **options)]

    def token(self):
        """With which servers join."""
        return self.skerry("token", "server").stdout.strip()

    def joining(self):
        """The flags with which another server joins this one."""
        return ["--server", self.url, "--token", self.token()]

    def ask(self, method, path, body=None, timeout=10, **options):
        """As admin(), but (0, why) where there is no answer."""
        try:
            return self.admin(method, path, body, timeout=timeout, **options)
        except UNREACHABLE as error:
            return 0, repr(error)

    def write(self, name, **data):
        """Makes a ConfigMap, however often that has to be tried. False if it does not come to be."""
        return bool(poll(lambda: self.ask("POST", MAPS, {"metadata": {"name": name}, "data": data})[0] in (201, 409)))

    def is_ready(self, node):
        """As this server sees that node."""
        code, answer = self.ask("GET", NODES + "/" + node.name)
        return code == 200 and any(c["type"] == "Ready" and c["status"] == "True" for c in answer["status"].get("conditions", []))

    def members(self):
        """The rows of `skerry member list`, each as its words; none if that fails."""
        try:
            return [line.split() for line in self.skerry("member", "list", timeout=20).stdout.splitlines()[1:]]
        except subprocess.TimeoutExpired:
            return []

    def leads(self):
        """By its own word: one that was cut off may not know better yet."""
        return self.alive() and not self.paused and any(self.name in row and "leader" in map(str.lower, row) for row in self.members())

    def pause(self):
        self.process.send_signal(signal.SIGSTOP)
        self.paused = True

    def resume(self):
        self.process.send_signal(signal.SIGCONT)
        self.paused = False

    def stop(self):
        if self.paused:
            self.resume()
        super().stop()

    def lose_power(self):
        """Its pods end too. What the kernel was given to write is not lost, as it would be on a real machine."""
        if self.node:
            super().lose_power()
            sh(*self.inside, SKERRY, "killall", *self.own, check=False)
        else:
            self.kill()

    def fill_disk(self):
        """Needs `disk_mb`. Not one block stays free."""
        assert self.disk_mb
        with open(self.data + "/ballast", "ab", buffering=0) as ballast:
            try:
                while True:
                    ballast.write(bytes(1 << 20))
            except OSError:
                pass

    def free_disk(self):
        os.remove(self.data + "/ballast")

    def close(self):
        if self.process:
            self.lose_power()
            self.process = None
        if self.disk_mb:
            sh("umount", "-l", self.data, check=False)
        sh("ip", "netns", "del", self.net_name, check=False)
        if not os.environ.get("KEEP"):
            shutil.rmtree(self.dir, ignore_errors=True)


class Lan:
    def __init__(self):
        self.net, self.machines = Net(), []
        self.switch = self.net.name + "-switch"
        sh("ip", "netns", "add", self.switch)
        atexit.register(sh, "ip", "netns", "del", self.switch, check=False)
        sh("ip", "link", "set", "gate", "netns", self.switch)
        sh("ip", "-n", self.switch, "-batch", "-", input="link add switch up type bridge\nlink set gate master switch up\n")
        self.nft("add table bridge cuts; add set bridge cuts ways { type ifname . ifname; };"
                 "add chain bridge cuts pass { type filter hook forward priority 0; };"
                 "add rule bridge cuts pass ether type != arp iifname . oifname @ways drop")

    def nft(self, commands):
        sh("nsenter", "--net=/run/netns/" + self.switch, "nft", commands)

    def machine(self, name=None, **options):
        return Machine(self, name or "server-%d" % (len(self.machines) + 1), **options)

    def servers(self, count, *flags, disk_mb=None, **options):
        """A new cluster. When this returns all of them vote."""
        first = self.machine(disk_mb=disk_mb).run("server", "--cluster-init", *flags, **options)
        others = [self.machine(disk_mb=disk_mb).run("server", *first.joining(), *flags, **options) for _ in range(count - 1)]
        self.wait_voters(first, count)
        return [first, *others]

    def wait_voters(self, asked, count):
        def voters():
            return sum(bool({"voter", "leader"} & set(map(str.lower, row))) for row in asked.members())
        if not poll(lambda: voters() == count):
            raise RuntimeError("not %d voters: %s\n%s" % (count, asked.members(), self.explain()))

    def agent(self, server, *flags, name=None, **options):
        machine = self.machine(name or "node-%d" % (len(self.machines) + 1))
        return machine.run("agent", "--server", server.url, "--token", server.join_token(), *flags, **options)

    def leader(self, among=None):
        """Waits until exactly one of these servers says that it leads."""
        def only():
            leading = [m for m in among or self.machines if m.kind == "server" and m.leads()]
            return leading[0] if len(leading) == 1 else None
        found = poll(only)
        if not found:
            raise RuntimeError("nobody leads\n" + self.explain())
        return found

    def cut(self, these, those=None, one_way=False):
        """Packets from `these` (a machine or several) to `those` (all other machines) are dropped, and unless `one_way` those back, too."""
        these = [these] if isinstance(these, Machine) else these
        those = [those] if isinstance(those, Machine) else those or [m for m in self.machines if m not in these]
        ways = [(a, b) for a in these for b in those] + ([] if one_way else [(b, a) for a in these for b in those])
        self.nft("add element bridge cuts ways { %s }" % ", ".join('"%s" . "%s"' % (a.plug, b.plug) for a, b in ways))

    def heal(self):
        self.nft("flush set bridge cuts ways")

    def explain(self):
        return "".join("---- %s\n%s\n" % (m.name, m.tail(2500)) for m in self.machines if os.path.exists(m.log))

    def until(self, what, holds, seconds=120):
        return require(what, holds, seconds, self.explain)
