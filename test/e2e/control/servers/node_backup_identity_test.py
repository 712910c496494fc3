#!/usr/bin/env python3
"""A replaced host cannot take the node's name back, even after the datastore has lost the record of the replacement."""
from pathlib import Path

from lib import Lan, check, done, own_mounts
from lib.replacing import enable_while_down, reported_identity

NODE, SECRETS = "/api/v1/nodes/till", "/api/v1/namespaces/kube-system/secrets/"
own_mounts()
lan = Lan()
server = lan.machine("server").run("server")
old, office = lan.agent(server, name="till"), lan.agent(server, name="office")
lan.until("both nodes are ready", lambda: server.is_ready(old) and server.is_ready(office))
GROUP = ("till", "office", "--every", "200ms")
code = Path(server.dir, "code")
code.write_text(server.skerry("replace", "enable", *GROUP).stdout)


def replace(host):
    lan.until("the node has a backup", lambda: "kept by office" in str(server.must("GET", NODE)))
    before = reported_identity(server, host)
    host.lose_power()
    replacement = lan.machine("till").run("agent", "--server", server.url, "--replace", "till", "--replace-code-file", str(code))
    lan.until("its replacement reports another identity", lambda: reported_identity(server, host) != before)
    return replacement


def stays_out(what):
    Path(old.log).write_text("")
    old.start()
    lan.until(what, lambda: "no longer accepts this machine" in old.tail(9000))
    old.lose_power()


new = replace(old)
office.stop()  # It would tell the old host that it was replaced.
new.stop()
server.must("DELETE", SECRETS + "till.swap.skerry")
enable_while_down(server, new, *GROUP, "--code-file", str(code))
stays_out("the old host is refused while its replacement is down")

print("a host of an earlier release reports no identity")
server.must("DELETE", SECRETS + "till.swap.skerry")
server.patch(NODE, {"metadata": {"annotations": {"skerry.io/backup-identity": None}}})
enable_while_down(server, new, *GROUP, "--code-file", str(code))
new.start()
lan.until("the replacement returns", lambda: server.is_ready(new) and reported_identity(server, new))
new.lose_power()
server.patch(NODE, {"metadata": {"annotations": {"skerry.io/backup-identity": None}}})
stays_out("the old host is refused while the node counts as ready")

office.start()
new.start()
lan.until("the replacement still has the name", lambda: reported_identity(server, new))
check("no longer accepts" not in new.tail(99999), "and was never locked out")
replace(new).lose_power()

print("a blank host joins under the name, and is enabled with the same code")
office.stop()
server.must("DELETE", NODE)
for suffix in "node-password", "swap", "estate":
    server.admin("DELETE", f"{SECRETS}till.{suffix}.skerry")
blank = lan.agent(server, name="till")
lan.until("it is ready", lambda: server.is_ready(blank))
blank.lose_power()
server.skerry("replace", "enable", *GROUP, "--code-file", str(code)).check_returncode()
enable_while_down(server, blank, *GROUP, "--code-file", str(code))
stays_out("the first host is refused although the node has never reported an identity")
done()
