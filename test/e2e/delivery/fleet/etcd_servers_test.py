#!/usr/bin/env python3
"""A dead server without a node on an external etcd is reported until it returns or is removed."""
import base64
import importlib

from hubs import Hubs, run, url_of
from lib import Lan, check, done


def status():
    return run(first, "status", "-o", "json", "--timeout", "20s")[1]


def messages_at_hub():
    return "".join(cause["message"] for cause in hubs.status("shop").get("causes", []))


def registered():
    return {key.decode().split("/")[-1] for key in etcd.everything() if b"/servers/registered/" in key}


def expire_heartbeat(server):
    """The other servers do this after an hour."""
    key = f"/skerry/data/skerry/servers/https://{server.host}:{server.port}"
    check(etcd.ask("kv/deleterange", key=base64.b64encode(key.encode()).decode()).get("deleted") == "1", "its heartbeat expires")


lan = Lan()
etcd = importlib.import_module("e2e.control.servers.etcds").Etcd()  # It needs the module that Lan has loaded.
hubs = Hubs(lan, 1)
first = hubs.start_site("shop", url_of(hubs.alive[0]), "--hub-heartbeat", "1s", "--datastore-endpoint", etcd.url)
hubs.sees("shop", "Healthy")
second = lan.machine("second").run("server", "--datastore-endpoint", etcd.url, "--token", first.token())
lan.until("both servers are registered", lambda: registered() == {"shop", "second"})
check("is running" in run(first, "member", "remove", "shop")[1], "a running server is not removed")
check("no server" in run(first, "member", "remove", "third")[1], "an unknown name is refused")

second.kill()
lan.until("a dead server is reported", lambda: "ServerDown" in status())
first.stop()
expire_heartbeat(second)
first.start()
lan.until("status still reports it after a restart", lambda: "member remove second" in status())
lan.until("and so does the hub", lambda: "member remove second" in messages_at_hub())
check(run(first, *messages_at_hub().split("`")[1].split()[1:])[0] == 0, "the remedy succeeds")
hubs.sees("shop", "Healthy")

second.start()
lan.until("a removed server that starts is registered again", lambda: "second" in registered())
second.stop()
second.argv[second.argv.index("--node-name") + 1] = "renamed"
second.start()
lan.until("a new name replaces the old one", lambda: registered() == {"shop", "renamed"})
second.stop()
lan.until("a stopped server can be removed at once, by its address", lambda: run(first, "member", "remove", second.host)[0] == 0)
lan.until("nothing of it is left", lambda: registered() == {"shop"} and "ServerDown" not in status())
done()
