#!/usr/bin/env python3
"""Deleting a token withdraws a waiting agent's approval, and the hub can unlock an agent whose Machine it has lost."""
import atexit

from lib import done, sh
from machines import Office, mac, remedy
from swtpm import Tpm

hub = Office({"sites": {"oslo": {"machines": [{"name": "a", "mac": mac(1)}, {"name": "b", "mac": mac(2), "role": "agent"}]}}})
tpm = Tpm()
agent = hub.blank(2, *hub.with_token, "--tpm", tpm.socket, node=True)
RUN = agent.dir + "/run"
sh("mount", "--mkdir", "-t", "tmpfs", "tmpfs", RUN)
atexit.register(sh, "umount", "-l", RUN)
atexit.register(agent.lose_power)
agent.start(wait=False)
hub.shows(2, "Approved")
hub.do("token", "delete", hub.do("token", "list").splitlines()[-1].split()[0])
waiting = hub.shows(2, "Pending", "token does not exist")
hub.plug_in(1, "--enroll-token", hub.do("machines", "token"), "--node-monitor-grace-period", "20s", node=True)
hub.do("machines", "approve", waiting["fingerprint"])
hub.shows(2, "Ready")

hub.must("DELETE", "/apis/skerry.io/v1/machines/oslo.b")
agent.lose_power()
sh("umount", "-l", RUN)
sh("mount", "-t", "tmpfs", "tmpfs", RUN)
tpm.clear()
agent.start(wait=False)
hub.do(*remedy(hub.shows(2, "Locked", "no record of its disk")["message"], "skerry hub"))
hub.sees("oslo", "Healthy")
done()
