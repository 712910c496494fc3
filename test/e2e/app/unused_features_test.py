#!/usr/bin/env python3
"""Features that are not used have no threads and no processes, on a server with its node and on an agent."""
from pathlib import Path

from lib import Lan, check, done
from lib.processes import thread_files

# Add-ons name their threads after their row in src/app/server/add_on_table.cc.
ADD_ONS = ["add-ons", "gitops", "ingress", "gateway", "network-policy", "issuer", "servicelb", "rollouts", "upgrades",
           "backups", "volume-snapshots", "runtime-classes", "on-site", "image-signatures", "keda", "vpa", "rebalancer", "spares", "spiffe"]
OTHERS = ["alerts", "apiservices", "bucket", "devices", "differences", "estate", "etcd", "firewall", "grpc-stream", "hub", "inquiry",
          "inventory", "neighbours", "oidc", "policy", "presence", "pull", "replica", "session", "site access", "upgrade", "usage",
          "volumes", "webhooks"]


def threads(machine):
    return [name.strip() for name in thread_files(machine.process.pid, "comm")]


def feature_threads(machine):
    """The kernel keeps 15 characters of a name."""
    return sorted({name for name in threads(machine) if name.startswith(tuple(feature[:15] for feature in ADD_ONS + OTHERS))})


def helpers(machine):
    """The subcommands of the processes that the machine has started and that name one of its directories."""
    found = []
    for process in Path("/proc").glob("[0-9]*"):
        try:
            command = (process / "cmdline").read_text(errors="replace")
        except OSError:
            continue
        if machine.dir in command and int(process.name) != machine.process.pid:
            found.append(command.split("\0")[1])
    return sorted(found)


def explain():
    return "\n".join(f"{machine}: {threads(machine)} {helpers(machine)}" for machine in lan.machines)


lan = Lan()
lan.explain = explain
server = lan.machine().run("server", node=True)
agent = lan.agent(server)
lan.until("both nodes are ready", lambda: server.is_ready(server) and server.is_ready(agent))

check("store" in threads(server) and "images" in threads(agent), "threads have names")
for machine in (server, agent):
    lan.until(f"{machine} serves DNS", lambda: "dns" in helpers(machine))
    lan.until(f"{machine} has no thread of an unused feature once the start's pools have ended", lambda: not feature_threads(machine))
    check(helpers(machine) == ["dns"], f"DNS is the only other process of {machine}: {helpers(machine)}")

# The same probes find a feature once it is used.
server.must("POST", "/apis/networking.k8s.io/v1/namespaces/default/ingresses", {
    "metadata": {"name": "web"}, "spec": {"defaultBackend": {"service": {"name": "web", "port": {"number": 80}}}}})
for machine in (server, agent):
    lan.until(f"the first Ingress starts the proxy of {machine}", lambda: "ingress-proxy" in helpers(machine))
    lan.until("and its threads", lambda: any(name.startswith("ingress") for name in feature_threads(machine)))
done()
