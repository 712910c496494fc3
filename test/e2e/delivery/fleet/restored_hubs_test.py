#!/usr/bin/env python3
"""After a restore, a hub withholds secrets even if it has never led, or if the snapshot was restored on another one."""
import importlib

from hubs import Hubs, run, url_of
from lib import Lan, check, done, own_mounts

SECRETS = "/api/v1/namespaces/skerry-site-secrets/secrets"


def revoke_after_snapshot(hubs, saver, name):
    """Stops the site and all hubs."""
    saver.must("POST", "/api/v1/namespaces", {"metadata": {"name": "skerry-site-secrets"}})
    site = hubs.start_site(name, url_of(hubs.follower()), "--hub-heartbeat", "1s")
    hubs.sees(name, "Healthy")
    check(run(saver, "snapshot", "save")[0] == 0, "a snapshot is saved")
    site.stop()
    hubs.do("revoke", name)
    for hub in hubs.alive:
        hub.stop()
    return site


def check_withheld(hubs, hub, site):
    hub.start()
    hubs.alive = [hub]
    lan.until("a secret is rotated", lambda: hub.ask("POST", SECRETS, {"metadata": {"name": site.name + ".age"}, "stringData": {"key": "new"}})[0] == 201)
    site.start()
    lan.until("the hub withholds it", lambda: "withholds secrets" in hubs.status(site.name).get("message", ""))
    check(site.ask("GET", "/api/v1/namespaces/kube-system/secrets/age")[0] == 404, "the site has not got it")
    site.stop()


own_mounts()
lan = Lan()

print("Raft")
hubs = Hubs(lan, 2)
follower = hubs.follower()
shop = revoke_after_snapshot(hubs, follower, "shop")
check(run(follower, "snapshot", "restore", "latest")[0] == 0, "the follower restores its snapshot")
joining = follower.argv.index("--server")
follower.argv[joining:joining + len(follower.joining())] = ["--cluster-init"]
check_withheld(hubs, follower, shop)
follower.stop()

print("etcd")
etcd = importlib.import_module("e2e.control.servers.etcds").Etcd()
hubs = Hubs(lan, 2, datastore=["--datastore-endpoint", etcd.url])
leader, follower = hubs.leader(), hubs.follower()
kiosk = revoke_after_snapshot(hubs, leader, "kiosk")
lan.until("the leader restores its snapshot", lambda: run(leader, "snapshot", "restore", "latest")[0] == 0)
check_withheld(hubs, follower, kiosk)
MARK = "/api/v1/namespaces/kube-system/configmaps/skerry-hub-restored"
follower.must("DELETE", MARK)
leader.start()
follower.stop()
hubs.alive = [leader]
hubs.leader()
check(leader.ask("GET", MARK)[0] == 404, "the other hub does not ask for a second check")
done()
