#!/usr/bin/env python3
"""Pods work beside the host's real iptables (both variants), ufw and firewalld, and a node that cannot is not Ready."""
import atexit
import os
import shutil
import subprocess

from lib import IP, SKERRY, Sites, check, done, own_mounts, poll, sh, temp_dir
from sites import NODES

COMMENT = "skerry-pod-traffic"
FIREWALLS = os.path.abspath(os.path.join(os.environ.get("TEST_TOOLS", "build/test-tools"), "firewalls"))

# The firewalls are installed only in this test's mount namespace, and have a message bus of their own.
own_mounts()
private = temp_dir()
atexit.register(sh, "umount", "-l", private)
sh("mount", "-t", "tmpfs", "none", private)
for directory in "/usr", "/etc":
    upper, work = private + directory, private + directory + "-work"
    shutil.copytree(FIREWALLS + directory, upper, symlinks=True)
    os.mkdir(work)
    sh("mount", "-t", "overlay", "-o", f"lowerdir={directory},upperdir={upper},workdir={work}", "none", directory)
for directory in "/run/dbus", "/run/firewalld":
    os.makedirs(directory, exist_ok=True)
    sh("mount", "-t", "tmpfs", "none", directory)
sh("sed", "-i", "-E", "s/^(IPT_SYSCTL|IPT_MODULES)=.*/\\1=/", "/etc/default/ufw")

s = Sites(IP)
s.add_node(2)
s.run_pods(1, 2)
host, bridge = s.hosts[1], s.link(1, "br")
s.must("POST", "/api/v1/namespaces/default/services", {"metadata": {"name": "web"}, "spec": {
    "type": "LoadBalancer", "selector": {"app": "web"}, "ports": [{"port": 8000, "targetPort": 7000}]}})
s.patch("/api/v1/namespaces/default/pods/pod-1", {"metadata": {"labels": {"app": "web"}}})
s.must("POST", "/apis/networking.k8s.io/v1/namespaces/default/ingresses", {"metadata": {"name": "web"}, "spec": {
    "defaultBackend": {"service": {"name": "web", "port": {"number": 8000}}}}})
in_pod = (s.pod[1].addresses[0], 7000)


def ingress_is_open():
    with s.router.socket(IP) as client:
        return client.connect_ex((IP, 80)) == 0


def works():
    return (ingress_is_open() and s.pod[1].calls(s.router, "10.98.7.1") and s.talk(1, 2) and s.talk(2, 1) and s.pod[1].calls(host, IP)
            and s.router.calls(s.pod[1], IP, 7100, in_pod) and s.router.calls(s.pod[1], IP, 8000, in_pod))


def ready():
    return next(c for c in s.must("GET", NODES + "node-1")["status"]["conditions"] if c["type"] == "Ready")


def start(*argv):
    process = subprocess.Popen(argv, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
    atexit.register(lambda: (process.terminate(), process.wait()))
    return process


s.until("pods work without a firewall", works)
check("-admit" not in sh("nft", "list", "tables").stdout, "and no packet is marked then")
check("address fe:" in sh("ip", "-o", "link", "show", "master", bridge).stdout.replace("link/ether", "address"),
      "a veth has the address that Skerry gave it, which udev leaves alone")

print("a load balancer is on every address")
host.ip("link add lan0 up type veth peer name lan0 netns " + s.router.name, "addr add 192.168.7.2/24 dev lan0")
s.router.ip("link set lan0 up", "addr add 192.168.7.3/24 dev lan0")
s.until("also on one that comes later", lambda: s.router.calls(s.pod[1], "192.168.7.2", 8000, in_pod))
s.until("and on localhost", lambda: host.calls(s.pod[1], "127.0.0.1", 8000, in_pod))
s.until("also of a node that reaches the pod through the tunnel", lambda: s.hosts[2].calls(s.pod[1], "127.0.0.1", 8000, in_pod))

s.router.ip("route add 10.42.0.0/16 via " + IP)
for tool in "iptables-nft", "iptables-legacy":
    print("Docker starts, with " + tool)
    sh(tool, "-w", "-P", "FORWARD", "DROP")
    host.ip("link add docker0 type bridge")
    s.until("pods work", works)
    saved = sh(tool + "-save").stdout
    check(saved.count(COMMENT) == 1 and "--mark 0x1000/0x1000" in saved, "its own program lists the one rule")
    sh(tool + "-restore", "-w", input=saved)
    sh(tool, "-w", "-F", "FORWARD")
    host.ip("link del docker0", "link add docker0 type bridge")
    s.until("the rule comes back after a flush", lambda: COMMENT in sh(tool, "-w", "-S").stdout)
    if tool == "iptables-nft":
        check(not s.router.calls(s.pod[1], in_pod[0]), "other forwarded packets are still dropped")
    sh(tool, "-w", "-P", "FORWARD", "ACCEPT")
    host.ip("link del docker0", "link add docker0 type bridge", "link del docker0")
    s.until("the rule goes when it is not needed", lambda: COMMENT not in sh(tool, "-w", "-S").stdout)

print("a rule that names the pods wins, and the node reports it")
sh("nft", "add table inet strict; add chain inet strict through { type filter hook forward priority 0; };"
          "add rule inet strict through ip saddr 10.42.0.0/16 drop")
s.until("the node is not Ready", lambda: ready()["status"] == "False")
message = ready()["message"]
check("pods cannot reach each other" in message and "inet strict through" in message, message)
check("inet strict through" in sh(SKERRY, "check-config", *s.own, "--config", "/dev/null", check=False).stdout,
      "check-config has the same cause")
sh("sh", "-c", message.split("run: ")[1])
s.until("the command in the message makes it Ready", lambda: ready()["status"] == "True")
sh("nft", "delete table inet strict")

print("ufw")
sh("ufw", "allow", "6443/tcp")
sh("ufw", "default", "reject", "routed")
sh("ufw", "--force", "enable")
s.until("pods work", works)
sh("ufw", "reload")
s.until("also after a reload", works)
check(not s.router.calls(host, IP), "the host's other ports stay closed")
sh("ufw", "deny", "80/tcp")
s.until("the administrator's own rule closes the Ingress port", lambda: not ingress_is_open())
check(s.talk(1, 2) and s.pod[1].calls(host, IP) and not ingress_is_open(), "and nothing else")
sh("ufw", "disable")

print("firewalld")
start("dbus-daemon", "--system", "--nofork", "--nopidfile")
poll(lambda: os.path.exists("/run/dbus/system_bus_socket"))
start("firewalld", "--nofork", "--nopid", "--log-target", "console")
s.until("it runs", lambda: sh("firewall-cmd", "--state", check=False).returncode == 0)
sh("firewall-cmd", "--permanent", "--add-port=6443/tcp")
s.until("pods work", works)
sh("firewall-cmd", "--reload")
s.until("the tunnel's port is open again after a reload", lambda: "8472" in sh("nft", "list", "table", "inet", "firewalld").stdout)
s.until("and pods work", works)
check(not s.router.calls(host, IP), "the host's other ports stay closed")

print("killall")
for tool in "iptables-nft", "iptables-legacy":
    sh(tool, "-w", "-P", "FORWARD", "DROP")
host.ip("link add docker0 type bridge")
s.until("both variants have the rule", lambda: all(COMMENT in sh(t, "-w", "-S").stdout for t in ("iptables-nft", "iptables-legacy")))
s.stop()
sh(SKERRY, "killall", *s.own)
left = sh("nft", "list", "ruleset").stdout + sh("iptables-legacy", "-w", "-S").stdout
check(not any(word in left for word in ("skerry", bridge, "8472")), "nothing of Skerry is left in any firewall")
check("6443" in left and "-P FORWARD DROP" in left, "the administrator's rules are")
done()
