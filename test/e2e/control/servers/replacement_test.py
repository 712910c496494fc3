#!/usr/bin/env python3
"""One command on a blank host replaces a failed server, with its name, labels and replicated volumes (docs/install/high-availability.md)."""
import glob
import os

from lib import SKERRY, Lan, check, done, own_mounts, sh
from lib.replacing import MAPS, NODES, addresses, ledger, refused, retires, run_in, start_pod, wait_for_copy, wipe, write_replicated_volume

own_mounts()
lan = Lan()
first = lan.machine()
storage = first.dir + "/storage"
first.run("server", "--cluster-init", "--node-label", "role=db", "--default-local-storage-path", storage, node=True)
second, third = (lan.machine().run("server", *first.joining(), node=True) for _ in range(2))
lan.wait_voters(first, 3)
lan.until("three nodes are ready", lambda: all(map(second.is_ready, (first, second, third))))
joining = second.joining()

enabled = second.skerry("replace", "enable", first.name, second.name, third.name, "--every", "500ms")
check(enabled.returncode == 0, "servers can back each other up ")
rows = write_replicated_volume(second, first)
start_pod(second, "web", "true", {"role": "db"})
lan.until("another pod runs there", lambda: run_in(first, "web", "echo up"))
parts = ledger(first)["parts"]
check(len(parts) == 2 and "state" in parts, "the backup has the volume and no images")
kept = sum(os.path.getsize(path) for path in glob.glob(second.data + "/agent/estate/kept/server-1/chunks/*"))
check(0 < kept < 16_000, f"it is too small for the mirror, the store or the keys: {kept} bytes")
node = second.must("GET", NODES + "/" + first.name)

spare = lan.machine("spare")
refused(spare, "a server that responds is not replaced", "still responds", "server", *joining, "--replace", first.name)
refused(spare, "an unknown name is refused", "no node or server named", "server", *joining, "--replace", "nobody")
refused(spare, "a blank host does not create a cluster instead", "set --server", "server", "--cluster-init", "--replace", first.name)
refused(spare, "a join token is not enough", "lets nodes join", "server", "--server", second.url, "--token", second.join_token(), "--replace", first.name)

print("the first server loses power, and a host with another address replaces it")
lan.cut(first)
first.lose_power()
os.rename(storage, storage + "-failed")
check(second.write("after-the-failure"), "the others continue")
refused(lan.machine("agent"), "an agent cannot take its name", "is a server", "agent", *joining, "--replace", first.name)
refused(lan.machine("thief"), "nor can it with the recovery code", "is a server", "agent", "--server", second.url, "--replace", first.name,
        "--replace-code", enabled.stdout.strip())
refused(spare, "a host that cannot join is refused", "must be the same", "server", *joining, "--replace", first.name, "--cluster-domain", "other.local")
check(len(second.members()) == 3, "and has removed no member")
spare.run("server", *joining, "--replace", first.name, node=True, wait=False)
lan.until("the failed member is removed", lambda: not any(first.host in " ".join(row) for row in second.members()))
spare.kill()
spare.start()
lan.wait_voters(second, 3)
check(addresses(second)[first.name] == spare.host, "after an interruption, the new host is a voter with the old name")
lan.until("its pod has the data again", lambda: run_in(spare, "db", "cat /data/rows") == rows)
now = lan.until("the Node has the new address", lambda: (n := second.must("GET", NODES + "/" + first.name)) and spare.host in str(n["status"]["addresses"]) and n)
check((now["metadata"]["uid"], now["metadata"]["labels"], now["spec"]["podCIDR"]) == (node["metadata"]["uid"], node["metadata"]["labels"], node["spec"]["podCIDR"]),
      "and keeps its UID, labels and pod CIDR")
wait_for_copy(spare)

print("the old machine returns")
# All machines share one file system, so the old one gets its own disk back in a mount namespace.
first.argv = ["unshare", "--mount", "sh", "-c", 'mount --bind "$0-failed" "$0" && exec "$@"', storage, *first.argv]
first.start(wait=False)
lan.until("while it reaches nobody, it runs its pods", lambda: "web" in sh(*first.inside, SKERRY, "ps", *first.own, check=False).stdout)
lan.heal()
retires(first)
os.remove(first.data + "/agent/estate/replaced")
first.start(wait=False)
check("the API answers" not in retires(first), "if it boots with a network, it starts nothing")
members = second.members()
spare.stop()
spare.start()
check(sorted(row[0] for row in second.members()) == sorted(row[0] for row in members) and addresses(second)[first.name] == spare.host,
      "a restart with the flag changes no member")
lan.until("and the pod keeps its data", lambda: run_in(spare, "db", "cat /data/rows") == rows)

print("a disk fails, and the same address returns blank")
wipe(third)
third.run("server", *joining, "--replace", third.name, node=True)
lan.wait_voters(second, 3)
lan.until("it has the cluster's objects", lambda: third.ask("GET", MAPS + "/after-the-failure")[0] == 200)

print("two servers fail")
for server in (spare, third):
    lan.cut(server)
    server.lose_power()
lan.until("the last server has no quorum", lambda: second.ask("GET", "/readyz")[0] not in (0, 200))
late = lan.machine("late").run("server", *joining, "--replace", third.name, wait=False)
lan.until("a replacement says so", lambda: "majority" in late.tail())
check(len(second.members()) == 3, "and removes no member")
done()
