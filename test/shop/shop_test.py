#!/usr/bin/env python3
# Long: three machines are replaced and then upgraded, one after the other.
"""A shop of three servers loses and replaces each machine, and is then upgraded, while a till writes to PostgreSQL through one address.

No acknowledged write may be lost, and no outage may be longer than 20 s. The ingress and the API share the address.
"""
import contextlib
import json
import time
from pathlib import Path

from lib import Lan, check, done, failures, postgres, require
from lib.failover import holder, power_off
from lib.versions import other_version
from till import Till

ADDRESS = "10.98.7.200"
LONGEST_OUTAGE_SECONDS = 20
SHORTEST_PRINTED_SECONDS = 1
CORE, APPS = "/api/v1/namespaces/default", "/apis/apps/v1/namespaces/default"
FLAGS = ["--ingress-address", ADDRESS, "--api-address", ADDRESS, "--images-dir", postgres.image_dir()]

OLD, NEW = other_version("0.7.0"), other_version("0.8.0")

lan = Lan()
servers = lan.servers(3, *FLAGS, node=True, executable=OLD)
outages = []


def explain():
    return lan.explain() + servers[0].kubectl("get", "events,nodes,pods,pvc", "-o", "wide", check=False) + json.dumps(replication())


def until(what, holds):
    return require(what, holds, 180, explain)


def get(path):
    """Reads through the floating address. The result is empty if that fails."""
    code, answer = servers[0].ask("GET", path, host=ADDRESS, timeout=3)
    return answer if code == 200 else {}


def replication():
    volume = get(CORE + "/persistentvolumeclaims/data-db-0").get("spec", {}).get("volumeName")
    annotations = get(f"/api/v1/persistentvolumes/{volume}").get("metadata", {}).get("annotations", {})
    return json.loads(annotations.get("skerry.io/replication", "{}"))


def copies_in_sync():
    """The ID of each copy that is in sync, by node. A blank machine's copy has a new ID."""
    return {copy["node"]: copy["id"] for copy in replication().get("copies", []) if copy.get("inSync")}


def web_is_ready():
    return get(APPS + "/deployments/web").get("status", {}).get("readyReplicas") == 3


def until_selling():
    now = time.monotonic()
    until("  the till sells", lambda: till.sales_since(now) >= 50)


@contextlib.contextmanager
def step(name):
    """Checks the ledger and the outages after the step."""
    print(name, flush=True)
    began = time.monotonic()
    yield
    until_selling()
    gaps = till.gaps_since(began)
    for start, length in gaps:
        if length >= SHORTEST_PRINTED_SECONDS:
            print(f"          outage of {length:.1f} s, from {start - began:+.1f} s")
    longest = max(length for _, length in gaps)
    outages.append((name, longest))
    check(longest <= LONGEST_OUTAGE_SECONDS, f"  the longest outage lasted {longest:.1f} s")
    acknowledged = till.acknowledged()
    rows = until("  the database answers", lambda: postgres.sql(servers[0], "db-0", "select number from sales"))
    lost = acknowledged - set(map(int, rows.split()))
    check(not lost, f"  {len(lost)} of {len(acknowledged)} acknowledged sales are lost {sorted(lost) or ''}")


until("three nodes are ready", lambda: all(servers[0].is_ready(server) for server in servers))
servers[0].must("POST", CORE + "/services", postgres.service("db"))
servers[0].must("POST", APPS + "/statefulsets", postgres.stateful_set("db", "synchronous"))
print(servers[0].kubectl("apply", "-f", str(Path(__file__).with_name("web.yaml"))), end="")
until("PostgreSQL runs", lambda: postgres.sql(servers[0], "db-0", "create table if not exists sales (number bigint primary key)") == "")
until("its claim has three copies in sync", lambda: len(copies_in_sync()) == 3)
until("three web pods are ready", web_is_ready)
till = Till(ADDRESS)
until_selling()

originals = list(servers)
while originals:
    database_node = until("the database has a node", lambda: get(CORE + "/pods/db-0").get("spec", {}).get("nodeName"))
    address_holder = until("one server holds the address", lambda: holder(ADDRESS, servers))
    leader = lan.leader(servers)
    roles = {server: [role for role, has in [("database", server.name == database_node), ("address", server is address_holder),
                                             ("leader", server is leader)] if has] for server in originals}
    # The machine whose loss costs most goes first.
    dead = max(originals, key=lambda server: ("database" in roles[server], len(roles[server])))
    lost_copy = until("its copy is in sync", lambda: copies_in_sync().get(dead.name))
    originals.remove(dead)
    servers.remove(dead)
    with step(f"Power off {dead.name} ({', '.join(roles[dead]) or 'only a copy'})"):
        power_off(dead)

    with step(f"Replace {dead.name}"):
        blank = lan.machine(dead.name)
        blank.run("server", "--server", f"https://{ADDRESS}:6443", "--token", servers[0].token(), "--replace", dead.name, *FLAGS,
                  node=True, executable=OLD)
        servers.append(blank)
        lan.wait_voters(blank, 3)
        until("  the claim has three copies in sync again", lambda: len(copies := copies_in_sync()) == 3 and lost_copy not in copies.values())
        until("  three web pods are ready", web_is_ready)

for server in servers:
    with step(f"Upgrade {server.name}"):
        server.stop()
        server.argv[len(server.inside)] = NEW
        server.start()
        until("  its node has the new version and is ready", lambda: server.is_ready(server) and any(
            server.name in row and "0.8.0" in row for row in server.members()))
        until("  the claim has three copies in sync", lambda: len(copies_in_sync()) == 3)

till.stop()
verified = postgres.run(servers[0], "db-0", "pg_amcheck", "--install-missing", "--heapallindexed", "postgres")
check(verified.returncode == 0, f"pg_amcheck finds no corruption {verified.stdout}{verified.stderr}")
for name, longest in outages:
    print(f"{longest:5.1f} s  {name}")
if failures:
    print(explain())
done()
