#!/usr/bin/env python3
"""Two servers on etcd are upgraded from the last release ($LAST) and rolled back, and neither release misses a server."""
import importlib
import os

from compatibility.machines import CURRENT
from lib import Lan, done, sh

LAST = os.environ["LAST"]


def sees_both(server):
    executable = server.argv[len(server.inside)]
    report = sh(*server.inside, executable, "status", "-o", "json", "--timeout", "20s", *server.own, check=False).stdout
    return "servers up" in report and "ServerDown" not in report


lan = Lan()
etcd = importlib.import_module("e2e.control.servers.etcds").Etcd()  # It needs the module that Lan has loaded.
first = lan.machine().run("server", "--datastore-endpoint", etcd.url, executable=LAST)
second = lan.machine().run("server", "--datastore-endpoint", etcd.url, "--token", first.token(), executable=LAST)
for server, executable in (first, CURRENT), (second, CURRENT), (first, LAST):
    server.stop()
    server.run("server", executable=executable)
    lan.until("it is registered", lambda name=server.name: any(key.endswith(b"/registered/" + name.encode()) for key in etcd.everything()))
    lan.until("no server is down", lambda: sees_both(first) and sees_both(second))
done()
