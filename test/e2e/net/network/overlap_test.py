#!/usr/bin/env python3
"""A LAN that overlaps the ranges of pods or Services never cuts the host off."""
from lib import IP, SKERRY, Host, Net, Server, check, done, new_host, sh
from sites import NODES

net = Net()
host, router, other = Host("/run/netns/" + net.name), new_host(net.name + "-r"), new_host(net.name + "-o")
host.ip("link set gate netns " + router.name, "addr add 10.42.0.50/24 dev eth0", "addr add 10.43.9.9/24 dev eth0")
router.ip("link add switch up type bridge", "link set gate master switch up", "addr add 10.42.0.1/24 dev switch",
          "link add two up master switch type veth peer name eth0 netns " + other.name)
other.ip("link set eth0 up", "addr add 10.98.7.3/24 dev eth0", "addr add 10.44.200.3/24 dev eth0", "route add default via 10.98.7.1")

s = Server("--cluster-init", node=True, net=False)


def refusal(where, command, name, *flags):
    own = ["--data-dir", f"{s.dir}/{name}", "--run-dir", f"{s.dir}/{name}-run", "--instance", s.instance[:-1] + "o"]
    ended = sh("nsenter", "--net=" + where.path, SKERRY, command, *own, "--config", "/dev/null", "--node-name", name, *flags,
               check=False, timeout=120)
    return ended.stderr if ended.returncode != 0 else ""


def ranges():
    return (s.must("GET", NODES + "node-1")["spec"]["podCIDR"],
            s.must("GET", "/api/v1/namespaces/default/services/kubernetes")["spec"]["clusterIP"])


def ready():
    return next(c for c in s.must("GET", NODES + "node-1")["status"]["conditions"] if c["type"] == "Ready")


s.wait_node(120)
check(ranges() == ("10.44.0.0/24", "10.45.0.1"), f"a new cluster picks free ranges: {ranges()}")
check(router.calls(host, "10.42.0.50"), "and the router reaches the host")

said = refusal(host, "server", "explicit", "--cluster-cidr", "10.42.0.0/16")
check("cluster-cidr: 10.42.0.0/16 overlaps the network 10.42.0.50/24 of eth0" in said, "an explicit range is refused: " + said)
url = f"https://{IP}:6443"
said = refusal(other, "agent", "agent", "--server", url, "--token", s.join_token())
check("cluster-cidr: 10.44.0.0/16 overlaps the network 10.44.200.3/24" in said, "so is a joining node: " + said)
check(s.admin("GET", NODES + "agent")[0] == 404, "which has not registered")
token = sh(SKERRY, "token", "server", *s.own, "--config", "/dev/null").stdout.strip()
said = refusal(other, "server", "second", "--server", url, "--token", token)
check("cluster-cidr: 10.44.0.0/16 overlaps the network 10.44.200.3/24" in said, "a joining server learns the ranges, and is too: " + said)

other.ip("addr del 10.44.200.3/24 dev eth0", "route add 10.44.0.0/16 via 10.98.7.1")
said = refusal(other, "agent", "agent", "--server", url, "--token", s.join_token())
check("overlaps the route to 10.44.0.0/16" in said and "ip route del" in said, "so is a node with a route into the range: " + said)
other.ip("route del 10.44.0.0/16")
with open(s.dir + "/resolv.conf", "w") as file:
    file.write("nameserver 10.44.0.53\n")
said = refusal(other, "agent", "agent", "--server", url, "--token", s.join_token(), "--resolv-conf", s.dir + "/resolv.conf")
check("overlaps the name server 10.44.0.53" in said, "or with a name server in it: " + said)
said = sh("nsenter", "--net=" + other.path, SKERRY, "check-config", "--data-dir", s.dir + "/new", "--config", "/dev/null",
          "--resolv-conf", s.dir + "/resolv.conf", check=False).stdout
check("10.42.0.0/16, 10.43.0.0/16" in said, "a name server elsewhere leaves a new cluster its defaults")
with open(s.dir + "/resolv.conf", "w") as file:
    file.write("nameserver 10.42.0.53\n")
said = sh("nsenter", "--net=" + other.path, SKERRY, "check-config", "--data-dir", s.dir + "/new", "--config", "/dev/null",
          "--resolv-conf", s.dir + "/resolv.conf", check=False).stdout
check("10.44.0.0/16, 10.43.0.0/16" in said, "and one in the default range makes it pick another")

other.ip("link add cni0 up type bridge", "addr add 10.44.1.1/24 dev cni0")
said = refusal(other, "agent", "agent", "--server", url, "--token", s.join_token())
check("of cni0" in said and "k3s-killall.sh" in said, "what k3s has left behind gets its own remedy: " + said)

host.ip("addr del 10.42.0.50/24 dev eth0", "addr del 10.43.9.9/24 dev eth0")
s.stop()
s.start()
check(ranges() == ("10.44.0.0/24", "10.45.0.1"), "the cluster keeps its ranges when the LAN has changed")
made = s.must("POST", "/api/v1/namespaces/default/services", {"metadata": {"name": "later"}, "spec": {"ports": [{"port": 80}]}})
check(made["spec"]["clusterIP"].startswith("10.45."), "and gives new Services addresses from them")

print("DHCP hands out an address of the node's pods")
router.ip("addr add 10.44.0.1/24 dev switch")
host.ip("addr add 10.44.0.50/24 dev eth0")
s.until("the router reaches the host", lambda: router.calls(host, "10.44.0.50"))
s.until("the node is not Ready, with the cause", lambda: ready()["status"] == "False" and "cluster-cidr" in ready()["message"])
s.stop()
s.start()
check(router.calls(host, "10.44.0.50"), "also after a restart")
host.ip("addr del 10.44.0.50/24 dev eth0")
s.until("it is Ready when the address has gone", lambda: ready()["status"] == "True")

print("A VPN sends everything to a routing table of its own")
host.ip("route add default via 10.98.7.1 table 52", "route add throw 10.98.7.0/24 table 52", "rule add pref 50 lookup 52")
s.until("the node is not Ready, with the command", lambda: ready()["status"] == "False" and "ip rule add" in ready()["message"])
sh(*ready()["message"].rpartition("run: ")[2].split())
s.until("which makes it Ready", lambda: ready()["status"] == "True")

print("A snapshot is restored as a new cluster")
settings = [*s.own, "--config", "/dev/null"]
s.stop()
sh(SKERRY, "snapshot", "save", *settings)
sh(SKERRY, "snapshot", "restore", "latest", "--new-identity", *settings)
s.start()
s.until("the node has a range again", lambda: "podCIDR" in s.admin("GET", NODES + "node-1")[1].get("spec", {}))
service = s.must("POST", "/api/v1/namespaces/default/services", {"metadata": {"name": "new"}, "spec": {"ports": [{"port": 80}]}})
check(ranges()[0].startswith("10.44.") and service["spec"]["clusterIP"].startswith("10.45."), f"it keeps the ranges: {ranges()}")
done()
