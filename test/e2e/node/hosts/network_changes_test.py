#!/usr/bin/env python3
"""A single machine loses its address, gets name servers late, and boots under another host name."""
import socket
from pathlib import Path

from e2e.node.hosts.workloads import run, start, state, without_flag
from lib import IP, SKERRY, Net, Server, check, done, libc, new_host, sh, temp_dir

CLONE_NEWUTS = 0x04000000
assert libc.unshare(CLONE_NEWUTS) == 0
net = Net()
router = new_host(net.name + "-r")
sh("ip", "link", "set", "gate", "netns", router.name)
router.ip("link set gate up", "addr add 10.98.7.1/24 dev gate")
resolv_conf = Path(temp_dir(), "resolv.conf")
server = Server("--resolv-conf", str(resolv_conf), node=True, net=False)
server.stop()
without_flag(server, "--node-ip")
without_flag(server, "--node-name")
socket.sethostname("shop-7")
server.start()

probe = {"tcpSocket": {"port": 8123}, "periodSeconds": 1, "timeoutSeconds": 10, "failureThreshold": 8}
start(server, "home", "exec nc -ll -p 8123 -e sh -c 'echo >>/probes'", {"livenessProbe": probe}, hostNetwork=True)
start(server, "client")
start(server, "vpn", "echo nameserver 127.0.0.9 >/etc/resolv.conf; exec sleep 3600", dnsPolicy="Default")
check(server.kubectl("get", "nodes", "-o", "name") == "node/node-1\n", "the node keeps its name under another host name")

resolv_conf.write_text("nameserver 10.98.7.1\n")
server.until("a running pod gets a name server that arrives late", lambda: "10.98.7.1" in run(server, "home", "cat /etc/resolv.conf"))


def works_inside(when):
    server.until(f"{when}, pods reach the API", lambda: run(server, "client", "timeout 5 nc 10.43.0.1 443 </dev/null && echo reached") == "reached")
    before = int(server.until("a probe has succeeded", lambda: run(server, "home", "wc -l </probes")))
    server.until("probes reach the pod on the host network", lambda: int(run(server, "home", "wc -l </probes")) >= before + 3)


def answers_arp():
    return "Received 0" not in router.run("busybox", "arping", "-c", "2", "-w", "2", "-I", "gate", IP, check=False)


check(answers_arp(), "with its lease, the machine answers for its address")
for other in ("10.98.7.99/32", "169.254.7.7/16"):  # of kube-vip and of dhcpcd
    sh("ip", "-batch", "-", input=f"addr add {other} dev eth0\naddr del {IP}/24 dev eth0\nroute replace default dev eth0\n")
    works_inside(f"with only {other} left")
    check(IP in server.kubectl("get", "nodes", "-o", "wide"), "the node does not take that address")
    check(Path(server.dir, "data/agent/node-ip").read_text() == IP + "\n", "nor does it store it")
    sh("ip", "-batch", "-", input=f"addr add {IP}/24 dev eth0\naddr del {other} dev eth0\nroute replace default via 10.98.7.1\n")
    server.until("the lease is back", lambda: Path("/proc/sys/net/ipv4/conf/all/arp_ignore").read_text() == "0\n")
sh("ip", "-batch", "-", input="link add vpn up type veth peer name vpn-end\naddr add 100.64.0.5/32 dev vpn\n")
sh("ip", "addr", "flush", "dev", "eth0")
resolv_conf.write_text("")
works_inside("without an address")
check(not answers_arp(), "it does not answer on the LAN for an address that it has lost")
check(IP in server.kubectl("get", "nodes", "-o", "wide"), "nor does the node take the address of a VPN")
server.kill()
server.argv += ["--cluster-dns", "10.43.0.53"]
server.start()
server.until("a running pod follows a new cluster-dns", lambda: "10.43.0.53" in run(server, "client", "cat /etc/resolv.conf"))
works_inside("after a crash")
check(state(server, "home")["restartCount"] == 0, "no probe has killed the pod")
check("10.98.7.1" in run(server, "home", "cat /etc/resolv.conf"), "it keeps the last name server")
check(run(server, "vpn", "cat /etc/resolv.conf") == "nameserver 127.0.0.9", "a pod's own resolv.conf is left alone")

server.lose_power()
sh(SKERRY, "killall", *server.own)
check(IP not in sh("ip", "route", "show", "table", "local").stdout, "killall releases the address")
server.start()
works_inside("after a boot without an address")

router.ip(f"addr add {IP}/24 dev gate")
sh("ip", "-batch", "-", input="addr add 10.98.7.50/24 dev eth0\nroute add default via 10.98.7.1\n")
server.until("the node follows a new lease", lambda: "10.98.7.50" in server.kubectl("get", "nodes", "-o", "wide"))
works_inside("with the new address")
check("dev eth0" in sh("ip", "route", "get", IP).stdout, "the old address leads to its new owner")
check(Path("/proc/sys/net/ipv4/conf/all/arp_ignore").read_text() == "0\n", "the host's ARP setting is restored")

server.stop()
server.argv += ["--node-ip", "10.98.7.50"]
server.start()
works_inside("with a fixed address")
sh("ip", "-batch", "-", input="addr add 10.98.7.51/24 dev vpn\naddr flush dev eth0\n")
works_inside("without it, but with another interface in its subnet")
done()
