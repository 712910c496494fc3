#!/usr/bin/env python3
"""The DNS servers of the last release ($LAST) and of this one, which run as different users, take over from each other."""
import os

from compatibility.machines import CURRENT, restart
from lib import Lan, check, done, sh


def dns_executables():
    pids = sh("pgrep", "-f", "^skerry dns lock=" + server.dir, check=False).stdout.split()
    return sh("readlink", *(f"/proc/{pid}/exe" for pid in pids), check=False).stdout.split()


lan = Lan()
server = lan.machine().run("server", node=True, executable=os.environ["LAST"])
lan.until("the old node is ready", lambda: server.is_ready(server) and dns_executables())
for executable in CURRENT, os.environ["LAST"], CURRENT:
    restart(server, executable)
    lan.until(f"only the DNS server of {executable} is left", lambda own=executable: dns_executables() == [os.path.realpath(own)])
agent = lan.agent(server)
lan.until("another node joins", lambda: server.is_ready(agent))
check("apparmor-default" not in server.kubectl("get", "nodes", "-o", "yaml"), "an existing cluster gets no default AppArmor profile")
done()
