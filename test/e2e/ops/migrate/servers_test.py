#!/usr/bin/env python3
# Long: it runs three control planes.
# Runs alone: two sets of Kubernetes components overload a small machine.
"""Three servers with etcd and two agents migrate through install.sh, with an agent that is off and one that loses power."""
from pathlib import Path

from k3s_site import Site
from shop import SKERRY, ApiWriter, Shop, migrate, phase, runs

from lib import check, done, poll, require

INSTALL = Path(__file__).resolve().parents[4] / "install.sh"

site = Site(servers=3, agents=2, start=False)
for server in site.servers:
    with server.path("/etc/rancher/k3s/config.yaml").open("a") as config:
        config.write("secrets-encryption: true\n")
site.start()
first, (late, agent) = site.server, site.agents
shop = Shop(site)
site.kubectl("create", "secret", "generic", "password", "--from-literal=value=correct-horse")
site.kubectl("create", "configmap", "plain", "--from-literal=value=plain-value")
writer = ApiWriter(site)
late.power_cut()
site.machines.remove(late)
require("k3s notices the absent agent", lambda: "NotReady" in site.kubectl("get", "node", late.name), 120)


def install(machine):
    machine.write("/root/release/install.sh", INSTALL.read_text())
    machine.run("sh", "-ec", f"cd /root/release; for a in amd64 arm64; do ln -f {SKERRY} skerry-linux-$a; done; sha256sum skerry-* >SHA256SUMS")
    return machine.spawn("sh", "/root/release/install.sh", "--from-k3s")


def migrate_site(during=lambda: None):
    commands = [install(machine) for machine in site.machines]
    during()
    for machine, command in zip(site.machines, commands, strict=True):
        print("----", machine.name, command.communicate(timeout=600)[0], sep="\n")
    check(poll(lambda: all(phase(machine) == "Migrated" for machine in site.machines), 120), "all hosts have migrated")


def cut_agent():
    require("the agent stops its pods", lambda: phase(agent) == "Switching", 300)
    agent.power_cut()
    agent.boot()


first.write("/etc/skerry/config.yaml", "")
output = install(first).communicate(timeout=120)[0]
check("Nothing was changed" in output and not list(first.path("/usr/local/bin").glob("*skerry*")), "after a refusal, nothing is installed: " + output)
first.path("/etc/skerry/config.yaml").unlink()
migrate_site(cut_agent)
shop.check_served_by("skerry", "after the migration")
writer.stop()
lost = set(writer.acknowledged) - {item["metadata"]["name"] for item in site.get("configmaps", "-n", "writes")["items"]}
check(not lost, f"none of the {len(writer.acknowledged)} writes that three servers have acknowledged is lost: {lost}")
members = first.run("skerry", "member", "list").stdout
check(all(server.name in members for server in site.servers) and "learner" not in members, "the three servers form a Raft cluster: " + members)
found = [first.run("grep", "-rl", text, "/var/lib/skerry/server", "/etc/skerry", check=False).returncode for text in ("plain-value", "Y29ycmVjdC1ob3JzZQ")]
check(found == [0, 1], "the datastore has a ConfigMap in plain text, but no Secret")
check(late.name in migrate(first, "status").stdout, "the absent agent is named")

print("the absent agent returns, and migrates later")
late.boot()
site.machines.append(late)
print(install(late).communicate(timeout=300)[0])
check(phase(late) == "Migrated", "it has migrated")
shop.check_served_by("skerry", "with the late agent")

check("first server" in migrate(site.servers[1], "rollback", "--force").stderr, "no other server starts k3s beside Skerry")

print("a rollback without an agent")
agent.power_cut()
require("Skerry notices it", lambda: "NotReady" in site.kubectl("get", "node", agent.name), 120)
refused = migrate(first, "rollback")
check(refused.returncode == 1 and "--force" in refused.stderr and runs(first) == {"skerry"}, "it is refused: " + refused.stderr)
back = migrate(first, "rollback", "--force", "--timeout", "30s")
check(back.returncode == 0, "unless it is forced: " + back.stdout + back.stderr)
agent.boot()
check(poll(lambda: all(phase(machine) == "RolledBack" for machine in site.machines), 180), "all hosts follow, also the one that was off")
shop.check_served_by("k3s", "after the rollback")
done()
