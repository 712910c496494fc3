#!/usr/bin/env python3
"""A single server returns to an image of its running disk. Its agent tells that from a crash and from a restore."""
import os
import shutil
import signal

from lib import Lan, check, done, sh
from lib.rollback import accept_older_state, older_state_remedy, show_to_node

lan = Lan()
server = lan.machine("server").run("server")
till = lan.machine("till").run("agent", "--server", server.url, "--token", server.join_token())
lan.until("the agent is ready", lambda: server.is_ready(till))
server.skerry("snapshot", "save", "early")
show_to_node(server, "before-restore", till)
server.kill()
check(server.skerry("snapshot", "restore", "early").returncode == 0, "a snapshot is restored")
server.start()
show_to_node(server, "after-restore", till)
server.kill()
server.start()
show_to_node(server, "after-crash", till)
check(not older_state_remedy(server, till), "the agent follows a restore and a crash")

server.process.send_signal(signal.SIGSTOP)
sh("cp", "-a", server.data, server.dir + "/image")
server.process.send_signal(signal.SIGCONT)
show_to_node(server, "after-image", till)
till.kill()
server.kill()
shutil.rmtree(server.data)
os.rename(server.dir + "/image", server.data)
server.start()
till.start(wait=False)
lan.until("the status reports the loss", lambda: "ServerEstranged" in server.skerry("status").stdout)
accept_older_state(lan, server, till)
show_to_node(server, "after-acceptance", till)
done()
