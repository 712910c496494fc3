"""More machines beside a Server of test/lib/server.py, on one switch with it."""
from common import *


def namespace(name):
    sh("ip", "netns", "add", name)
    atexit.register(sh, "ip", "netns", "del", name, check=False)
    return name


class Switch:
    def __init__(self, server):
        self.name = namespace(server.net.name + "-switch")
        sh("ip", "-n", self.name, "link", "add", "switch", "up", "type", "bridge")
        sh("ip", "link", "set", "gate", "netns", self.name)
        self.plug("gate")

    def plug(self, port):
        sh("ip", "-n", self.name, "link", "set", port, "master", "switch", "up")


class Agent(Server):
    """Starts, ends and loses its power as a Server does."""

    def __init__(self, server, switch, number, *flags):
        self.name, self.instance, self.dir = "node-%d" % number, server.instance[:-1] + str(number), "%s-%d" % (server.dir, number)
        self.node, self.limit_mb, self.cgroup, self.log = True, None, None, self.dir + "/log.txt"
        os.makedirs(self.dir)
        net, address = namespace(server.net.name + "-" + self.name), "10.98.7.%d" % (10 + number)
        for command in ("link set lo up", "link add eth0 type veth peer name %s netns %s" % (self.name, switch.name),
                        "addr add %s/24 dev eth0" % address, "link set eth0 up", "route add default via 10.98.7.1"):
            sh("ip", "-n", net, *command.split())
        switch.plug(self.name)
        self.skerry = ["nsenter", "--net=/run/netns/" + net, SKERRY]
        self.own = ["--data-dir", self.dir + "/data", "--run-dir", self.dir + "/run", "--instance", self.instance]
        self.argv = [*self.skerry, "agent", *self.own, "--server", "https://%s:6443" % IP, "--token", server.join_token(), "--config", "/dev/null",
                     "--log-dir", self.dir + "/log", "--node-name", self.name, "--node-ip", address, "--resolv-conf", "/dev/null", *flags]
        self.start(wait=False)
        atexit.register(self.close)

    def close(self):
        cut_power(self)
        shutil.rmtree(self.dir, ignore_errors=True)


def cut_power(*machines):
    """Processes, mounts and links are gone. What the kernel was given to write is not lost, as it would be on a real machine."""
    for machine in machines:
        machine.lose_power()
    for machine in machines:
        sh(*getattr(machine, "skerry", [SKERRY]), "killall", *machine.own)
