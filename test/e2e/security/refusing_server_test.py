#!/usr/bin/env python3
"""A server that cannot serve does not take the node beside it along: its pods start and run, and the reason is told."""
from lib import *
import pods


def skerry(*words):
    r = sh(SKERRY, *words, *s.own, "--config", s.dir + "/config.yaml", check=False)
    return r.stdout + r.stderr


def runs_alone(why):
    """The pod runs on this machine, and the server says why it does not serve."""
    check(poll(lambda: "default/p" in skerry("ps") or " p " in skerry("ps")), "its pod is started: " + skerry("ps"))
    check(poll(lambda: why in skerry("ready")), "`skerry ready` says why the server does not serve: " + skerry("ready"))
    check("does not serve" in s.tail(100000) and why in s.tail(100000), "so does its log")
    check(s.alive(), "skerry runs")


def serves_again(what):
    s.wait_ready(120)
    s.wait_node()
    check(poll(lambda: "running" in json.dumps(s.must("GET", "/api/v1/namespaces/default/pods/p")["status"].get("containerStatuses", []))), what)
    check(poll(lambda: "API server is unavailable" not in skerry("ready")), "`skerry ready` has nothing to complain of")


def take_port():
    """A child that the killed server was just starting holds a copy of its socket until it is scheduled."""
    try:
        return socket.create_server(("0.0.0.0", 6443))
    except OSError:
        return None


s = Server(node=True)
s.wait_node()
s.account_token()  # there is a service account for pods
pods.make(s, "p", pods.shell("trap 'exit 0' TERM; while :; do sleep 0.1; done"), restartPolicy="Always")
pods.wait(s, "p", lambda status: "running" in json.dumps(status.get("containerStatuses", [])))
saved = sh(SKERRY, "snapshot", "save", "--data-dir", s.dir + "/data", "--config", s.dir + "/config.yaml").stdout.split()[1]

# ---- a damaged store
s.lose_power()
os.remove(s.dir + "/data/server/state.db-wal")  # it may have the same page
with open(s.dir + "/data/server/state.db", "r+b") as f:
    f.write(b"no database" * 100)
s.start(wait=False)
runs_alone("skerry snapshot list")
s.stop()
sh(SKERRY, "snapshot", "restore", saved, "--data-dir", s.dir + "/data", "--config", s.dir + "/config.yaml")
s.start()
serves_again("with a snapshot restored the next start is as any other")

# ---- what goes by itself
s.lose_power()
taken = require("another program takes the server's port", take_port)
s.start(wait=False)
runs_alone("6443")
taken.close()
serves_again("once its port is free the server serves, without a start")

# ---- the node's own file
s.stop()
os.remove(s.dir + "/data/agent/mirror.db")
os.mkdir(s.dir + "/data/agent/mirror.db")
s.start(wait=False)
check(s.process.wait(90) > 0 and "mirror.db" in s.tail(), "a mirror that cannot be opened is named, and is no crash")
done()
