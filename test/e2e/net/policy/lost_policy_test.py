#!/usr/bin/env python3
"""A node boots without its server, and its mirror has lost a NetworkPolicy."""
import contextlib
import sqlite3
from pathlib import Path

from e2e.node.hosts.workloads import start
from lib import Lan, check, done, poll, temp_dir

POLICIES = "networkpolicies.networking.k8s.io"


def mirror():
    return contextlib.closing(sqlite3.connect(till.data + "/agent/mirror.db", isolation_level=None))


def stored(collection):
    if not Path(till.data, "agent/mirror.db").exists():
        return 0
    with contextlib.suppress(sqlite3.OperationalError), mirror() as rows:  # The node may still be creating it.
        return rows.execute("SELECT count(*) FROM object WHERE collection = ?", [collection]).fetchone()[0]
    return 0


def starts(name):
    return Path(share, name).read_text().count("start") if Path(share, name).exists() else 0


def boot_offline(lose=""):
    till.lose_power()
    with mirror() as rows:
        rows.execute("DELETE FROM object WHERE collection = ? AND key = ?", [POLICIES, lose])
    till.start(wait=False)


lan, share = Lan(), temp_dir()
server = lan.machine().run("server")
till = lan.agent(server, name="till")
for policy, app in ("deny", "private"), ("other", "absent"):
    server.must("POST", "/apis/networking.k8s.io/v1/namespaces/default/networkpolicies",
                {"metadata": {"name": policy}, "spec": {"podSelector": {"matchLabels": {"app": app}}}})
lan.until("the node has stored the policies", lambda: stored(POLICIES) == 2)
for pod in "private", "host":
    start(server, pod, f"echo start >>/share/{pod}; exec sleep 3600", {"volumeMounts": [{"name": "share", "mountPath": "/share"}]},
          volumes=[{"name": "share", "hostPath": {"path": share}}], hostNetwork=pod == "host")
lan.until("and the pods", lambda: stored("pods") == 2 and starts("private") == starts("host") == 1)
server.stop()
boot_offline()
lan.until("with an intact mirror, the pods start offline", lambda: starts("private") == starts("host") == 2)
boot_offline(lose="default/deny")
lan.until("after the loss, a pod on the host's network starts", lambda: starts("host") == 3)
check(not poll(lambda: starts("private") == 3, 5), "the isolated one does not")
server.start()
lan.until("until the server is back", lambda: starts("private") == 3)
done()
