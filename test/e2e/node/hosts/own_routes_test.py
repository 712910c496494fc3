#!/usr/bin/env python3
"""Pods with routes or firewall rules of their own see the addresses of Services, and UDP follows a replaced pod."""
import glob
import socket

from e2e.node.hosts.workloads import CORE, delete, run, start
from lib import IP, Host, Net, Server, check, done, new_host, sh

net = Net()
device = new_host(net.name + "-d")
sh("ip", "link", "set", "gate", "netns", device.name)
device.ip("link set gate up", "addr add 10.98.7.1/24 dev gate")
server = Server("--service-proxy", "ebpf", node=True, net=False)


def network_of_new_pod(name, **container):
    before = set(glob.glob(server.dir + "/run/netns/*"))
    start(server, name, container=container)
    (path,) = set(glob.glob(server.dir + "/run/netns/*")) - before
    return Host(path)


start(server, "web", "exec httpd -f -p 8080")
service = server.must("POST", CORE + "services", {"metadata": {"name": "web"}, "spec": {"selector": {"app": "web"}, "ports": [{"port": 8080}]}})["spec"]["clusterIP"]


def peer_seen_by(pod):
    return run(server, pod, f"nc -w 5 {service} 8080 -e sh -c 'netstat -tn >/sockets' && grep ESTABLISHED /sockets").split()[4]


plain = network_of_new_pod("plain")
server.until("an ordinary pod has the shortcut", lambda: peer_seen_by("plain").startswith("10.42."))
network_of_new_pod("meshed", securityContext={"capabilities": {"add": ["NET_ADMIN"]}})
check(peer_seen_by("meshed") == service + ":8080", "a pod that can have a firewall does not")
plain.ip("route add blackhole 192.0.2.0/24")
server.until("a pod loses it with its first route", lambda: peer_seen_by("plain") == service + ":8080")

sender = device.socket(IP, socket.SOCK_DGRAM)


def receives(listener):
    sender.sendto(b"reading", (IP, 514))
    try:
        return listener.recv(16) == b"reading"
    except TimeoutError:
        return False


for name in ("old", "new"):
    sender.sendto(b"early", (IP, 514))
    with network_of_new_pod(name, ports=[{"containerPort": 514, "hostPort": 514, "protocol": "UDP"}]).socket(IP, socket.SOCK_DGRAM) as listener:
        listener.bind(("", 514))
        server.until(f"a flow that began earlier reaches pod {name}", lambda listener=listener: receives(listener))
    delete(server, name)
done()
