"""A git server, a hub, and sites in network namespaces of their own."""
import os, sys
HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[1:1] = [HERE + "/../../security", HERE + "/../gitops"]
from lib import *
from git_server import GitServer

SITES, FLEET = "/apis/skerry.io/v1/sites/", "/apis/skerry.io/v1/fleets/default"
HUB_MAC, SITE_MAC, NOBODY = "02:00:00:00:00:01", "02:00:00:00:00:02", "02:00:00:00:00:99"


def config_map(name, text):
    return json.dumps({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name}, "data": {"text": text}})


class Hub(Server):
    def __init__(self, files):
        self.outer, self.sites = Net(), []
        folder = os.path.join(BASE, "h" + secrets.token_hex(3))
        self.git = GitServer(folder + "/git")
        self.revision = self.git.commit(files)[:12]
        super().__init__("--gitops", self.git.url(), net=False, data=folder)
        self.reaches("Complete")

    def start(self, wait=True):
        self.argv[1] = "hub"
        super().start(wait)

    def do(self, *words):
        ended = sh(SKERRY, "hub", *words, *self.own, "--config", "/dev/null", check=False)
        if ended.returncode:
            raise RuntimeError(ended.stderr)
        return ended.stdout.strip()

    def token(self, name, *flags, **labels):
        return self.do("token", "create", name, *flags, *("--label=%s=%s" % label for label in labels.items()))

    def push(self, files):
        """As a repository's webhook would, it has the hub look at once."""
        self.revision = self.git.commit(files)[:12]
        self.patch("/apis/skerry.io/v1/namespaces/kube-system/sources/gitops", {"metadata": {"annotations": {"skerry.io/sync": self.revision}}})

    def status(self, site=None):
        code, found = self.admin("GET", SITES + site if site else FLEET)
        return found.get("status", {}) if code == 200 else {}

    def reaches(self, state):
        self.until("the roll-out of %s is %s" % (self.revision, state), lambda: {"state": state, "revision": self.revision}.items() <= self.status().items())

    def sees(self, name, state, words=""):
        self.until("%s is %s %s" % (name, state, words), lambda: (s := self.status(name)).get("state") == state and words in s.get("message", ""))

    def explain(self):
        return self.kubectl("get", "fleets,sites", check=False)[:3000] + "".join("\n%s:\n%s" % (one.name, one.tail(1500)) for one in [self, *self.sites])


class Site(Server):
    """A real server. It is looked at over one cable, and reaches the hub over another."""

    def __init__(self, hub, name, token, *flags, port=7443, heartbeat="1s", node=False):
        hub.sites.append(self)
        self.number = n = len(hub.sites)
        self.namespace_name = "%s-%d" % (hub.outer.name, n)
        sh("ip", "netns", "add", self.namespace_name)
        atexit.register(sh, "ip", "netns", "del", self.namespace_name, check=False)
        here, there = [], ["link set lo up"]
        for cable, net in (("wan", 90), ("look", 91)):
            here.append(f"link add {cable}{n} address {HUB_MAC} type veth peer name {cable} address {SITE_MAC} netns {self.namespace_name}")
            for commands, link, end in ((here, f"{cable}{n}", 1), (there, cable, 2)):
                commands += [f"link set {link} addrgenmode none"] * os.path.exists("/proc/sys/net/ipv6")
                commands += [f"addr add 10.{net}.{n}.{end}/24 dev {link}", f"link set {link} up"]
        sh("ip", "-batch", "-", input="\n".join(here) + "\n")
        sh("ip", "-n", self.namespace_name, "-batch", "-", input="\n".join(there + [f"route add default via 10.90.{n}.1\n"]))
        self.drop_packets(False)
        self.inside = ["nsenter", "--net=/run/netns/" + self.namespace_name]
        super().__init__("--hub", "https://%s:%d" % (IP, port), "--hub-token", token, "--site-name", name, "--node-ip", f"10.91.{n}.2",
                         *(["--hub-heartbeat", heartbeat] if heartbeat else []), *flags, net=False, name=name, node=node)

    def start(self, wait=True):
        if self.argv[0] == SKERRY:
            self.host, self.argv = "10.91.%d.2" % self.number, self.inside + self.argv
            self.instance = self.own[-1] = self.argv[self.argv.index("--instance") + 1] = self.instance[:-1] + str(self.number)
        super().start(wait)

    def drop_packets(self, drop=True):
        """Both ways and without a word: they go to a neighbour who is not there."""
        n = self.number
        sh("ip", "neigh", "replace", f"10.90.{n}.2", "dev", f"wan{n}", "lladdr", NOBODY if drop else SITE_MAC)
        sh("ip", "-n", self.namespace_name, "neigh", "replace", f"10.90.{n}.1", "dev", "wan", "lladdr", NOBODY if drop else HUB_MAC)

    def traffic(self):
        """Bytes on its cable to the hub, both ways, Ethernet's headers included."""
        counted = json.loads(sh("ip", "-j", "-s", "link", "show", "wan%d" % self.number).stdout)[0]["stats64"]
        return counted["rx"]["bytes"] + counted["tx"]["bytes"]

    def do(self, *words):
        return sh(*self.inside, SKERRY, "site", *words, *self.own, "--config", "/dev/null", check=False).stdout

    def text(self, name):
        code, found = self.admin("GET", "/api/v1/namespaces/default/configmaps/" + name)
        return found["data"]["text"] if code == 200 else None
