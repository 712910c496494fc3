#!/usr/bin/env python3
"""Servers, a witness and an agent get other addresses all at once, and recover without help."""
from pathlib import Path

from lib import SKERRY, Lan, check, done, sh
from lib.replacing import NODES, addresses

lan = Lan()
link = sh("ip", "-o", "route", "get", "10.98.7.11").stdout.split()[2]
sh("ip", "addr", "add", "10.98.8.2/24", "dev", link)


def start(name, kind, *flags):
    """The machine detects its own address."""
    machine = lan.machine(name)
    machine.set_up(kind, *flags)
    at = machine.argv.index("--node-ip")
    del machine.argv[at:at + 2]
    machine.start()
    return machine


def move(hosts):
    for machine in hosts:
        sh("ip", "-n", machine.net_name, "addr", "flush", "dev", "eth0")
    for machine, host in hosts.items():
        machine.host = host
        router = host.rsplit(".", 1)[0] + ".1"
        sh("ip", "-n", machine.net_name, "-batch", "-", input=f"addr add {host}/24 dev eth0\nroute replace default via {router}\n")
    sh("ip", "neigh", "flush", "dev", link)


def power_cut(hosts):
    for machine in hosts:
        machine.kill()
    move(hosts)
    for machine in hosts:
        machine.start(wait=False)


def recovers(what, servers, members):
    expected = {member.name: member.host for member in members}
    lan.until(what + ": the member list has the new addresses", lambda: all(expected.items() <= addresses(s).items() for s in servers))
    check(all(server.write(f"{server.name}-at-{server.host}") for server in servers), "and every server writes")


a = start("a", "server", "--cluster-init")
b, c = (start(name, "server", *a.joining()) for name in "bc")
till = start("till", "agent", "--server", a.url, "--token", a.join_token())
lan.wait_voters(a, 3)
lan.until("the agent is ready", lambda: a.is_ready(till))

power_cut({a: b.host, b: c.host, c: a.host})
recovers("the servers exchange addresses", [a, b, c], [a, b, c])

move({a: "10.98.8.31", b: "10.98.8.32", c: "10.98.8.33", till: "10.98.8.34"})
recovers("running machines move to another subnet", [a, b, c], [a, b, c])
lan.until("the agent reports its new address", lambda: till.host in str(a.ask("GET", NODES + "/till")[1]) and a.is_ready(till))

SETTINGS = {a: "node-ip", b: "advertise-address", c: "bind-address"}
for server, setting in SETTINGS.items():
    server.kill()
    server.argv += ["--" + setting, server.host]
    server.start()
    check("address is gone" not in server.skerry("status").stdout, f"a correct {setting} is not reported")
power_cut({a: "10.98.7.51", b: "10.98.7.52", c: "10.98.7.53"})
for server, setting in SETTINGS.items():
    report = f"{setting} is {server.argv[-1]}, but this machine has {server.host}"
    status = ("status", "-o", "json", "--timeout", "1s", "--run-dir", server.dir + "/run")
    lan.until("the status says: " + report, lambda s=server, argv=status, text=report: text in s.skerry(*argv).stdout)
lan.until("the error of the failed bind names the setting", lambda: "cannot listen: bind-address is" in Path(c.log).read_text())
for server in SETTINGS:
    server.argv[-1] = server.host
power_cut({server: server.host for server in SETTINGS})
recovers("the settings are changed", [a, b, c], [a, b, c])
for server in SETTINGS:
    del server.argv[-2:]
power_cut({a: "10.98.8.31", b: "10.98.8.32", c: "10.98.8.33"})
recovers("the settings are removed", [a, b, c], [a, b, c])

lan.until("a server is removed", lambda: a.skerry("member", "remove", "c").returncode == 0 or len(addresses(a)) == 2)
witness, foreign = lan.machine("witness"), lan.machine("foreign")
for host in (witness, foreign):
    host.argv = [*host.inside, SKERRY, "witness", "--data-dir", host.data]
    host.start(wait=False)
move({witness: "10.98.8.35"})
token = witness.skerry("witness", "token").stdout.strip()
lan.until("a witness is added", lambda: a.skerry("member", "add-witness", witness.host, "--witness-token", token).returncode == 0)
survivor = lan.leader([a, b])
late = b if survivor is a else a
lan.cut(late)
late.kill()
check(survivor.write("alone"), "one server continues with the witness")
power_cut({survivor: "10.98.7.41", witness: foreign.host, foreign: "10.98.7.42"})
recovers("it finds its own of two witnesses, without quorum", [survivor], [survivor, witness])
lan.heal()
move({late: "10.98.7.43"})
late.start(wait=False)
recovers("the other server returns", [a, b], [a, b, witness])
done()
