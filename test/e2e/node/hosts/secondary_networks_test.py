#!/usr/bin/env python3
"""NetworkAttachmentDefinitions with Debian's CNI plugins, on an agent that also boots without its server."""
import atexit
import json
import os
import subprocess
from pathlib import Path

from e2e.node.hosts.workloads import PODS, create, delete, run, start, state
from lib import IMAGES, SKERRY, Lan, check, done, sh, temp_dir

PLUGINS = os.path.abspath(IMAGES + "/../cni/usr/lib/cni")
NETWORKS = "k8s.v1.cni.cncf.io/networks"
work, lan = temp_dir(), Lan()
server = lan.machine().run("server")
agent = lan.agent(server, "--cni-bin-dir", PLUGINS)
for command in ([*agent.inside, PLUGINS + "/dhcp", "daemon", "-socketpath", work + "/dhcp.sock"],
                ["dnsmasq", "--no-daemon", "--conf-file=/dev/null", "--port=0", "--interface=eth0", "--no-ping", "--leasefile-ro",
                 "--dhcp-range=10.98.7.200,10.98.7.200"]):
    atexit.register(subprocess.Popen(command).kill)


def define(name, **config):
    path = "/apis/k8s.cni.cncf.io/v1/namespaces/default/network-attachment-definitions"
    lan.until("the kind is served", lambda: server.admin("GET", path)[0] == 200)
    server.must("POST", path, {"apiVersion": "k8s.cni.cncf.io/v1", "kind": "NetworkAttachmentDefinition", "metadata": {"name": name},
                               "spec": {"config": json.dumps(config)}})


def addresses(pod):
    text = lan.until(f"pod {pod} has a network status", lambda: server.must("GET", PODS + pod)["metadata"]["annotations"].get("k8s.v1.cni.cncf.io/network-status"))
    return {entry["interface"]: entry["ips"][0] for entry in json.loads(text)}


def answers(address):
    return sh("busybox", "ping", "-c", "1", "-W", "1", address, check=False).returncode == 0


def published():
    return [name for name in os.listdir("/run/netns") if name.startswith("cni-")]


fixed = [{"name": "lan", "ips": ["10.98.7.77/24"], "mac": "02:00:00:00:07:77"}, {"name": "private", "interface": "back0"}]
create(server, "home", annotations={NETWORKS: json.dumps(fixed)})
create(server, "mistyped", annotations={NETWORKS: "lan@eth0"})
lan.until("a missing definition is an event", lambda: "cannot attach the network default/lan" in server.kubectl("get", "events"))
lan.until("so is a wrong annotation", lambda: "already has an interface eth0" in server.kubectl("get", "events"))
check("running" not in state(server, "home")["state"], "the pod does not start without its network")
define("lan", type="macvlan", master="eth0", ipam={"type": "static"}, capabilities={"ips": True, "mac": True})
define("private", type="bridge", bridge="private", ipam={"type": "host-local", "subnet": "192.168.9.0/24", "dataDir": work})
define("leased", cniVersion="1.0.0", type="macvlan", master="eth0", ipam={"type": "dhcp", "daemonSocketPath": work + "/dhcp.sock"})
lan.until("with the definitions, the LAN reaches the pod", lambda: answers("10.98.7.77"))
lan.until("it has the requested MAC address", lambda: run(server, "home", "cat /sys/class/net/net1/address") == fixed[0]["mac"])
lan.until("it still reaches the API", lambda: run(server, "home", "timeout 5 nc 10.43.0.1 443 </dev/null && echo reached") == "reached")
start(server, "camera", annotations={NETWORKS: "leased, default/private@back0"})
leased = addresses("camera")["net1"]
check(leased == "10.98.7.200" and answers(leased), "another pod has an address from the LAN's DHCP server")
lan.until("which names a router, but the pod keeps cluster DNS", lambda: "10.43.0.1" in run(server, "camera", "nslookup -type=a kubernetes.default.svc.cluster.local"))
check("1 packets received" in run(server, "camera", "ping -c 1 " + addresses("home")["back0"]), "both share a bridge")
check(len(published()) == 4, "the plugins find the namespaces in /run/netns")
start(server, "routed", annotations={NETWORKS: json.dumps([{"name": "lan", "ips": ["10.98.7.78/24"], "default-route": ["10.98.7.1"]}])})

start(server, "chosen", annotations={NETWORKS: json.dumps([{"name": "private", "ips": ["192.168.9.99"]}])})
check(addresses("chosen")["net1"] == "192.168.9.99", "as with Multus, the choice of an address needs no capability")
delete(server, "chosen")

leases = Path(work, "flaky")
define("flaky", type="bridge", bridge="flaky", ipam={"type": "host-local", "subnet": "192.168.7.0/24", "dataDir": work})
start(server, "leaving", annotations={NETWORKS: "flaky"})
leases.rename(work + "/away")
leases.touch()
delete(server, "leaving")
check(list(Path(work, "away").glob("192.*")), "a plugin that cannot release an address does not hold up the deletion")
leases.unlink()
Path(work, "away").rename(leases)
lan.until("it is asked again", lambda: not list(leases.glob("192.*")))

interfaces = run(server, "home", "ip -o link")
agent.stop()
agent.start()
start(server, "later")
check(run(server, "home", "ip -o link") == interfaces, "a restart of Skerry leaves the interfaces alone")
check(run(server, "routed", "ip route").startswith("default via 10.98.7.1 dev net1"), "and a pod's own default route")

lan.until("which leaves the cluster reachable", lambda: "10.43.0.1" in run(server, "routed", "nslookup -type=a kubernetes.default.svc.cluster.local"))
uid = server.must("GET", PODS + "routed")["metadata"]["uid"]
sh("ip", "-n", next(name for name in published() if uid in name), "link", "delete", "net1")
lan.until("an interface that vanishes returns with its route", lambda: run(server, "routed", "ip route").startswith("default via 10.98.7.1 dev net1"))


def readiness(pod):
    return next(condition for condition in server.must("GET", PODS + pod)["status"]["conditions"] if condition["type"] == "Ready")


plug = [*agent.inside, "ip", "link", "add", "usb0", "up", "type", "bridge"]
sh(*plug)
define("usb", type="macvlan", master="usb0", ipam={"type": "static", "addresses": [{"address": "192.168.8.2/24"}]})
start(server, "meter", annotations={NETWORKS: "usb"})
sh(*agent.inside, "ip", "link", "delete", "usb0")
lan.until("without its adapter, a pod is not ready", lambda: readiness("meter").get("reason") == "NetworkNotReady")
lan.until("and its network status lacks the interface", lambda: "net1" not in addresses("meter"))
sh(*plug)
lan.until("with it, the pod is ready again", lambda: readiness("meter")["status"] == "True" and "net1" in addresses("meter"))
delete(server, "meter")

server.stop()
agent.kill()
records = Path(agent.data, "agent/network/secondary")
hidden = records.rename(f"{records}-hidden")  # The harness's killall would call the plugins, which a power cut does not.
agent.lose_power()
hidden.rename(records)
lan.until("the machine is off", lambda: not answers("10.98.7.77") and not published())
agent.start()
lan.until("after a boot without the server, the pod has its address again", lambda: answers("10.98.7.77"))
lan.until("and DHCP works", lambda: answers(leased))
server.start()
for pod in ("home", "camera", "routed"):
    delete(server, pod)
check(not published() and not list(Path(work, "private").glob("192.*")), "deleted pods leave no namespace and no address")

sh(*agent.inside, "ip", "link", "add", "field0", "type", "veth", "peer", "name", "field1")
define("field", type="host-device", device="field0")
start(server, "controller", annotations={NETWORKS: "field, private"})
check("field0@" not in sh(*agent.inside, "ip", "link").stdout, "a pod takes a device of the host")
sh(*agent.inside, SKERRY, "killall", *agent.own)
check("field0@" in sh(*agent.inside, "ip", "link").stdout and not list(Path(work, "private").glob("192.*")), "killall returns it, and releases the addresses")
agent.start()
lan.until("after a start, the pod has an address again", lambda: "192.168.9." in run(server, "controller", "ip -o address"))
agent.stop()
Path(agent.data, "agent/duplicate").write_text(agent.name)
sh(*agent.inside, SKERRY, "killall", *agent.own)
check(list(Path(work, "private").glob("192.*")), "a clone releases nothing, because the original may use it")
done()
