#!/usr/bin/env python3
"""One command on a blank host replaces a failed server, with its name, labels and replicated volumes (docs/install/high-availability.md)."""
from replacing import *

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
check(enabled.returncode == 0, "servers can back each other up " + enabled.stderr[:20])
CLAIM = "/api/v1/namespaces/default/persistentvolumeclaims/data"
second.must("POST", CLAIM.removesuffix("/data"), {"metadata": {"name": "data"}, "spec": {
    "storageClassName": "replicated", "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "16Mi"}}}})
start_pod(second, "db", "test -e /data/rows || { echo $RANDOM$RANDOM >/data/rows; sync; }", {"role": "db"}, claim="data")
rows = lan.until("a pod on the first server has written to its volume", lambda: run_in(first, "db", "cat /data/rows"))


def ledger(server):
    return json.load(open(server.data + "/agent/estate/ledger.json"))


def wait_for_copy(server):
    """A copy that begins after the next one has ended contains everything that was written so far."""
    def generation():
        return next((part["chunks"] for part in ledger(server).get("parts", {}).values() if "claim" in part), None)
    for _ in range(2):
        before = generation()
        run_in(server, "db", "echo $RANDOM >>/data/mark; sync")
        lan.until("its volume is copied", lambda before=before: generation() != before)


wait_for_copy(first)
lan.until("the claim reports no missing copy", lambda: not second.must("GET", CLAIM)["status"].get("conditions"))
parts = ledger(first)["parts"]
check(len(parts) == 2 and "state" in parts, "the backup has the volume and no images")
kept = sum(os.path.getsize(path) for path in glob.glob(second.data + "/agent/estate/kept/server-1/chunks/*"))
check(0 < kept < 16_000, "it is too small for the mirror, the store or the keys: %d bytes" % kept)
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
first.start(wait=False)
lan.until("without a network it starts", lambda: first.ask("GET", "/livez")[0] == 200)
lan.heal()
retires(first)
first.start(wait=False)
retires(first)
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
