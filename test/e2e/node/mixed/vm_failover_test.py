#!/usr/bin/env python3
"""Virtual machines when nodes fail: one on a synchronous volume moves to another node with its data, and another
starts again after a power cut, without the server."""
import time

from lib import Lan, check, done, guests, own_mounts, power, sh, synchronous
from lib.guests import PODS

synchronous.require_kernel()
own_mounts()
lan = Lan()
api = lan.machine("server").run("server")
flags = ["--server", api.url, "--token", api.join_token(), "--enable-runtime", "vm", "--images-dir", guests.image_dir()]
nodes = {name: lan.machine(name) for name in ("node-1", "node-2", "node-3")}
disks = {name: power.Disk(node, 1024) for name, node in nodes.items()}
for node in nodes.values():
    node.run("agent", *flags)
lan.until("all nodes are ready", lambda: all(api.is_ready(node) for node in nodes.values()))
guests.wait_for_class(api)
for name, node in nodes.items():
    sh("ip", "route", "add", api.must("GET", "/api/v1/nodes/" + name)["spec"]["podCIDR"], "via", node.host)


def node_of(pod):
    code, found = api.admin("GET", f"{PODS}/{pod}")
    return found["spec"].get("nodeName") if code == 200 else None


# ---- Failover.
api.must("POST", guests.STATEFUL_SETS, guests.stateful_set(guests.pod("till", options={"disk-bus": "sata", "nic": "e1000"}),
                                                           {"boot": "/disk"}, "synchronous"))
address = guests.wait_ready(api, "till-0")
lan.until("all three copies are in sync", lambda: len(synchronous.in_sync(api, "boot-till-0")) == 3)
check(guests.run(address, "echo receipt >/disk/kept && sync /disk/kept /disk && echo synced") == "synced", "the guest syncs a file")
first, began = node_of("till-0"), time.monotonic()
disks[first].cut_power()
lan.until("after a power cut, the pod moves to another node", lambda: node_of("till-0") not in (first, None))
address = guests.wait_ready(api, "till-0")
print(f"  outage: {time.monotonic() - began:.1f} s")
check(guests.run(address, "cat /disk/kept; wc -l </disk/boots") == "receipt\n2", "the guest has the file")
check(guests.run(address, "cat /disk/shutdowns 2>/dev/null") == "", "it had not shut down")
api.must("DELETE", guests.STATEFUL_SETS + "/till")

# ---- An offline restart.
(spare,) = set(nodes) - {first, node_of("till-0")}
api.must("POST", "/api/v1/namespaces/default/secrets", {"metadata": {"name": "seed"}, "stringData": {"user-data": "echo seeded >/www/index.html"}})
scale = guests.mount(guests.pod("scale"), "/cloud-init", "seed", secret={"secretName": "seed"})
scale["spec"]["nodeName"] = spare
api.must("POST", PODS, scale)
address = guests.wait_ready(api, "scale")
sh("sync", "-f", nodes[spare].data)
api.kill()
disks[spare].cut_power()
power.plug_in(nodes[spare])
check(guests.fetch(address, timeout=1) is None, "the machine has gone with its node")
nodes[spare].start()
lan.until("without the server, the node boots the machine again with its Secret",
          lambda: guests.fetch(address, timeout=1) == "seeded", guests.BOOT_SECONDS)
done()
