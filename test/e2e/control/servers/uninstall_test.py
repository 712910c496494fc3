#!/usr/bin/env python3
"""A scripted uninstall keeps a datastore only while other machines depend on it (docs/operate/maintenance.md)."""
import shutil
from pathlib import Path

from lib import SKERRY, Lan, check, done, own_mounts, sh
from lib.faults import unreadable
from lib.replacing import MAPS
from lib.rollback import show_to_node


def uninstall(machine, *settings, check=True):
    return sh(*machine.inside, SKERRY, "uninstall", *machine.own, "--config", "/dev/null", "--node-name", machine.name,
              "--log-dir", machine.dir + "/log", "--write-kubeconfig", machine.kubeconfig, *settings, check=check)


def keeps_datastore(machine, *settings):
    said = uninstall(machine, *settings).stdout
    machine.kill()
    kept = Path(machine.data, "server-uninstalled")
    check(not Path(machine.data, "server/state.db").exists() and kept.exists() == (f"kept {kept}:" in said), machine.name + " is uninstalled")
    return (kept / "state.db").exists()


own_mounts()
lan = Lan()
server = lan.machine("server").run("server")
till = lan.agent(server, name="till")
lan.until("the agent is ready", lambda: server.is_ready(till) and server.write("order"))
notes = Path(server.data, "server/static/notes")
notes.parent.mkdir(exist_ok=True)
notes.touch()
server.kill()
backup = Path(server.data, "agent/estate/kept/other/head")
backup.parent.mkdir(parents=True)
backup.touch()
with unreadable(backup.parent.parent):
    refused = uninstall(server, check=False)
check(refused.returncode != 0 and "estate/kept" in refused.stderr and backup.exists(), "nothing is deleted while the backups cannot be listed")
check(keeps_datastore(server), "an agent's only server keeps its datastore")
check(notes.exists() and backup.exists(), "the user's files and another node's backup stay in place")
shutil.rmtree(server.data + "/server")
shutil.move(server.data + "/server-uninstalled", server.data + "/server")
server.start()
check(server.ask("GET", MAPS + "/order")[0] == 200, "the directory brings the cluster back")
show_to_node(server, "afterwards", till)
check(not keeps_datastore(till, "--server", server.url) and not keeps_datastore(server), "nothing stays if the agent is uninstalled first")

first, second, third = sorted(lan.servers(3), key=lambda machine: machine.name)
lan.until("three servers work", lambda: all(machine.write("order-" + machine.name) for machine in (first, second, third)))
check(not keeps_datastore(third), "a datastore that another server has is deleted")
check(keeps_datastore(first), "but not by the first server by name, on which the others rely")
check(keeps_datastore(second), "nor while that server does not answer")
done()
