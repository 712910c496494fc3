#!/usr/bin/env python3
"""A machine with a last copy, or one that the quorum needs, is not drained, upgraded, uninstalled or replaced, and each
remedy in those refusals works (docs/operate/maintenance.md)."""
import os
import pty
import re
import subprocess
from pathlib import Path

from lib import SKERRY, Lan, check, done, failover, own_mounts, sh, synchronous
from lib.replacing import PODS, addresses, run_in, start_pod

synchronous.require_kernel()
own_mounts()
lan = Lan()
a, b, c = lan.servers(3, node=True)
lan.until("all nodes are ready", lambda: all(b.is_ready(machine) for machine in (a, b, c)))
b.must("POST", synchronous.CLAIMS, synchronous.claim("data"))
start_pod(b, "db", "while sleep 0.3; do echo >>/data/n; sync /data/n; done", {"kubernetes.io/hostname": a.name}, claim="data")
start_pod(b, "web", "true", {"kubernetes.io/hostname": b.name})
lan.until("the pods run", lambda: run_in(a, "db", "echo up") and run_in(b, "web", "echo up"))
LAST_COPY = f"Node {a.name} has the last in-sync copy of claim default/data"


def in_sync(count):
    lan.until(f"{count} copies are in sync", lambda: len(synchronous.in_sync(b, "data")) == count)


def block_replication(verb):
    sh(*a.inside, "ip", "rule", verb, "ipproto", "tcp", "dport", "10600-10999", "blackhole")


def eviction(pod):
    """Returns the status code and message of a dry run."""
    code, answer = b.ask("POST", f"{PODS}/{pod}/eviction?dryRun=All", {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": pod}})
    return f"{code} {answer}"


def at_terminal(machine, *argv):
    """Returns the error output."""
    master, terminal = pty.openpty()
    ended = subprocess.run([*machine.inside, SKERRY, *argv], stdin=terminal, stdout=terminal, stderr=subprocess.PIPE, text=True, timeout=120, check=False)
    os.close(master)
    os.close(terminal)
    return ended.stderr


def upgrade(machine):
    """These arguments get as far as the missing file, unless the upgrade is refused."""
    return ["upgrade", *settings(machine), "--executable", machine.dir + "/no-such-file"]


def settings(machine):
    return [*machine.own, "--config", "/dev/null", "--node-name", machine.name, "--log-dir", machine.dir + "/log", "--write-kubeconfig", machine.kubeconfig]


def printed(start, text):
    """The arguments of the last command in backquotes that starts so."""
    return re.findall(f"`({start} [^`]*)`", text)[-1].split()[1:]


# ---- The last copy.
in_sync(3)
block_replication("add")
in_sync(1)
check(eviction("db").startswith("201"), "a pod may be evicted from a node that is not cordoned, because it can return")
check("Warning: " + LAST_COPY in b.kubectl("cordon", a.name), "cordoning warns")
check(eviction("db").startswith("429") and LAST_COPY in eviction("db"), "a drain has to wait")
lan.until("an upgrade is refused", lambda: LAST_COPY in (said := at_terminal(a, *upgrade(a))) and "add --force" in said)
check("no-such-file" in at_terminal(a, *upgrade(a), "--force"), "--force continues")
said = a.skerry(*upgrade(a)).stderr
check("Warning: " + LAST_COPY in said and "no-such-file" in said, "a script is warned and continues")
check(LAST_COPY in at_terminal(a, "uninstall", *settings(a)) and a.alive(), "uninstalling is refused")
block_replication("del")
lan.until("the drain may continue once another copy is in sync", lambda: eviction("db").startswith("201"))
in_sync(3)
block_replication("add")
in_sync(1)

failover.power_off(a)
spare = lan.machine("spare").run("server", *b.joining(), "--replace", a.name, wait=False, node=True)
lan.until("a replacement is refused", lambda: LAST_COPY in spare.tail())
spare.kill()
check(addresses(b)[a.name] == a.host, "the old machine is still a member")

# ---- The quorum.
lan.until("the cluster accepts a cordon", lambda: "cordoned" in b.kubectl("cordon", b.name))
lan.until("a second server is not drained", lambda: "no quorum. Bring back " + a.name in eviction("web"))
b.kubectl(*printed("kubectl annotate", spare.tail()))
spare.start()
lan.wait_voters(b, 3)
check(addresses(b)[a.name] == spare.host, "the dead machine is replaced after the confirmation")
lan.until("then the other may be drained", lambda: eviction("web").startswith("201"))

failover.unplug(spare)
check(not eviction("web").startswith("201"), "but not a moment after a server's death")
spare.lose_power()
refusal = lan.until("and not while a server is down again", lambda: "member remove" in (said := eviction("web")) and said)
check("--disable-eviction" in refusal and "drained" in b.kubectl("drain", b.name, "--force", "--disable-eviction"), "the drain can be forced")
lan.until("the lost member is removed", lambda: b.skerry(*printed("skerry member", refusal)).returncode == 0)
lan.wait_voters(c, 2)
refusal = at_terminal(c, "uninstall", *settings(c))
check(printed("skerry member", refusal) == ["member", "remove", c.name], "one of two servers has to be removed before it is uninstalled")
check(b.skerry(*printed("skerry member", refusal)).returncode == 0, "which works")
images = list(Path(c.data).glob("storage/**/*.img"))
at_terminal(c, *printed("skerry uninstall", refusal))
check(not os.path.exists(c.data + "/server") and b.write("afterwards"), "it is uninstalled, and the other server still works")
check(images and all(image.exists() for image in images), "its copy of the volume stays")
b.kill()
check("was not checked" in at_terminal(b, "uninstall", *settings(b)), "uninstalling a stopped node warns")
done()
