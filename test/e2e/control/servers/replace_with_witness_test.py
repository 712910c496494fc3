#!/usr/bin/env python3
"""Of two servers with a witness, each is replaced in turn, and so is an agent by the server token (docs/install/high-availability.md)."""
import os

from lib import SKERRY, Lan, check, done
from lib.replacing import MAPS, addresses, wipe

lan = Lan()
servers = lan.servers(2, "--node-monitor-grace-period=4s")
witness = lan.machine("witness")
witness.argv = [*witness.inside, SKERRY, "witness", "--data-dir", witness.data]
witness.start(wait=False)
secret = lan.until("the witness has a token", lambda: witness.skerry("witness", "token").stdout.strip())
lan.until("it is added", lambda: servers[0].skerry("member", "add-witness", witness.host, "--witness-token", secret).returncode == 0)
till = lan.agent(servers[1], name="till")
lan.until("an agent is ready", lambda: servers[1].is_ready(till))


def replace(failed, survivor):
    name = failed.name
    check(survivor.write("before-" + name), "a write is acknowledged")
    lan.until("both servers have it", lambda: failed.ask("GET", MAPS + "/before-" + name)[0] == 200)
    lan.cut([failed], [witness])  # so that it cannot continue alone, after which the other could not succeed it
    failed.kill()
    lan.cut(failed)
    spare = lan.machine().run("server", *survivor.joining(), "--replace", name, "--node-monitor-grace-period=4s")
    lan.wait_voters(survivor, 2)
    check(addresses(survivor)[name] == spare.host and len(addresses(survivor)) == 3, name + " is replaced, and the witness stays")
    lan.until("the new server has the data", lambda: spare.ask("GET", MAPS + "/before-server-1")[0] == 200)
    return spare


first = replace(*servers)
replace(servers[1], first)

wipe(till)
till.run("agent", *first.joining(), "--replace", "till")
lan.until("a blank agent at the same address joins with the old name", lambda: os.path.exists(till.data + "/agent/identity.json") and first.is_ready(till))


def witness_state():
    members = first.must("POST", "/v1-skerry/members", {"action": "probe"})["members"]
    return next(member["state"] for member in members if member["role"] == "witness")


lan.until("the probe that precedes a drain reaches the witness", lambda: witness_state() == "heard")
witness.kill()
check(witness_state() == "silent", "and notices its death at once")
done()
