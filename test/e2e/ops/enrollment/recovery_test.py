#!/usr/bin/env python3
"""An old snapshot of the hub, a wrong or aborted commit, and a server's snapshot on a spare cost no cluster and no key."""
import base64
import glob
import os
import time

from e2e.delivery.fleet.health import cause
from lib import SKERRY, check, done, sh
from machines import Office, mac, menu_at, remedy

OSLO = {"labels": {"kind": "shop"}, "machines": [{"name": "a", "mac": mac(1)}, {"name": "b", "mac": mac(2)}]}
BERGEN = {"labels": {"kind": "shop"}, "machines": [{"name": "a", "mac": mac(3)}]}
hub = Office({"sites": {"oslo": OSLO, "bergen": BERGEN}})


def snapshot(server, *words):
    sh(*getattr(server, "inside", []), SKERRY, "snapshot", *words, *server.own, "--config", os.devnull)


def key_at(site):
    code, secret = site.ask("GET", "/api/v1/namespaces/kube-system/secrets/age")
    return code == 200 and base64.b64decode(secret["data"]["key"]).decode()


def readmission(site):
    row = hub.until(site + " is refused", lambda: next((one for one in hub.machines() if one["state"] == "Refused" and one["site"] == site), None))
    return remedy(row["message"], "skerry hub")


def has_order(server):
    return server.ask("GET", "/api/v1/namespaces/default/configmaps/order")[0] == 200


hub.set_secret("oslo.age", {"key": "old"})
snapshot(hub, "save")
time.sleep(1)  # The time of a change has whole seconds.
hub.set_secret("oslo.age", {"key": "new"})
first = hub.plug_in(1, *hub.with_token)
hub.sees("oslo", "Degraded", "Git declares: b")
hub.until("it has the rotated key", lambda: key_at(first) == "new")
first.write("order", item="soup")

print("the hub is restored")
hub.stop()
snapshot(hub, "restore", "latest")
hub.start()
second, bergen = (hub.plug_in(number, *hub.with_token) for number in (2, 3))
blocked = hub.shows(2, "Pending", "the hub was restored")
hub.do(*readmission("oslo"))
hub.kubectl(*remedy(blocked["message"], "kubectl"))
hub.sees("oslo", "Degraded", "has a newer one")
check(key_at(first) == "new", "the site keeps its rotated key")
first.kubectl(*remedy(cause(hub.status("oslo"), "SecretsNotDelivered")["message"], "kubectl"))
hub.until("until a user gives it up", lambda: key_at(first) == "old")
hub.kubectl("-n", "skerry-site-secrets", "patch", "secret", "oslo.age", "-p", '{"stringData": {"key": "third"}}')
hub.until("another manager's change arrives", lambda: key_at(first) == "third")
hub.kubectl("-n", "skerry-site-secrets", "patch", "secret", "oslo.age", "-p", '{"data": null}')
hub.until("and so does its withdrawal", lambda: "data" not in first.must("GET", "/api/v1/namespaces/kube-system/secrets/age"))
hub.until("the second server joins the first", lambda: has_order(second))
hub.sees("bergen", "Healthy")

print("a commit names another machine, and is aborted")
bergen.stop()
hub.sees("bergen", "Offline")
BERGEN["machines"][0]["mac"], OSLO["labels"]["kind"] = mac(4), "store"
hub.layout["rollout"] = {"waves": [{"name": "all", "soak": "1h"}]}
hub.commit()
hub.reaches("Progressing")
hub.do("abort")
hub.reaches("Stopped")
wrong = hub.plug_in(4, *hub.with_token)
hub.do(*remedy(hub.shows(4, "Pending", "another installation")["message"], "skerry hub"))
hub.sees("bergen", "Healthy")
bergen.start()
command = readmission("bergen")
check("another cluster is connected" in hub.refusal(*command), "a replacement by mistake has to be switched off")
wrong.stop()
hub.sees("bergen", "Offline")
hub.do(*command)
hub.sees("bergen", "Healthy")

bergen.stop()
hub.sees("bergen", "Offline")
BERGEN["machines"][0]["mac"] = mac(3)
hub.commit()
hub.reaches("Progressing")
unmounted = hub.plug_in(3, *hub.with_token)
hub.shows(3, "Pending", "another installation")
unmounted.stop()
sh("ip", "-n", unmounted.net_name, "link", "del", "eth0")
bergen.start()

del hub.layout["sites"], hub.layout["rollout"]
hub.commit()
hub.reaches("Complete")
check(menu_at(bergen) == "shop", "a site that Git drops keeps its labels")

print("a site loses all servers")
hub.until("the second server has been ready", lambda: os.path.exists(second.dir + "/run/ready"))
snapshot(second, "save")
first.kill()
second.kill()
hub.sees("oslo", "Offline")
spare = hub.blank(5, *hub.with_token)
snapshot(spare, "restore", "--snapshot-passphrase", hub.do("machines", "passphrase", "oslo"),
         max(glob.glob(second.data + "/server/snapshots/*"), key=os.path.getmtime))
spare.start()
hub.until("a spare with its snapshot connects as that site", lambda: hub.status("oslo")["state"] != "Offline" and has_order(spare))

print("a Site is deleted")
hub.must("DELETE", "/apis/skerry.io/v1/sites/oslo")
hub.plug_in(6)
hub.do("machines", "approve", hub.shows(6, "Pending")["fingerprint"], "oslo/c")
hub.kubectl(*remedy(hub.shows(6, "Approved", "has had another cluster")["message"], "kubectl"))
hub.sees("oslo", "Healthy")
done()
