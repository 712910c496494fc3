#!/usr/bin/env python3
"""Each site gets its own Secrets from the hub, and its labels from Git roll out and roll back with their commit."""
import base64

from e2e.delivery.fleet.health import cause
from lib import IP, check, done
from machines import MENU, SECRETS, Office, menu_at, remedy

OWN = "/api/v1/namespaces/kube-system/secrets"
hub = Office({"applications": [MENU | {"sites": "kind=shop"}]})
hub.set_secret("oslo.age", {"key": "first"})
hub.notes("oslo.age reaches no site")
early = hub.lan.machine().run("server", "--hub", f"https://{IP}:7443", "--hub-token", hub.token("o*"), "--site-name", "oslo")
hub.notes("wildcard token cannot claim")
early.stop()
oslo, bergen = (hub.lan.machine().run("server", "--hub", f"https://{IP}:7443", "--hub-token", hub.token(name, kind="shop"), "--site-name", name,
                                      "--hub-heartbeat", "2s") for name in ("oslo", "bergen"))


def key_at(site, name="age"):
    code, secret = site.ask("GET", f"{OWN}/{name}")
    return code == 200 and base64.b64decode(secret["data"]["key"]).decode()


hub.until("a site gets its Secret", lambda: key_at(oslo) == "first")
hub.set_secret("oslo.age", {"key": "second"})
hub.until("and each change", lambda: key_at(oslo) == "second")
oslo.must("DELETE", OWN + "/age")
hub.until("it returns if it is deleted there", lambda: key_at(oslo) == "second")
hub.must("DELETE", SECRETS + "/oslo.age")
hub.set_secret("oslo.later", {"key": "x"})
hub.until("a further one arrives", lambda: key_at(oslo, "later"))
hub.must("DELETE", SECRETS + "/oslo.later")
hub.must("POST", SECRETS, {"metadata": {"name": "oslo.later"}, "type": "example.com/other", "stringData": {"key": "y"}})
hub.until("also with another type", lambda: key_at(oslo, "later") == "y")
check(key_at(oslo) == "second", "a site keeps what the hub has lost")
hub.sees("bergen", "Healthy")
check(not key_at(bergen), "another site has none of them")

bergen.must("POST", OWN, {"metadata": {"name": "age"}, "stringData": {"key": "made here"}})
hub.set_secret("bergen.age", {"key": "from the hub"})
hub.sees("bergen", "Degraded", "has its own")
check(key_at(bergen) == "made here", "a site's own Secret is not overwritten")
bergen.kubectl(*remedy(cause(hub.status("bergen"), "SecretsNotDelivered")["message"], "kubectl"))
hub.sees("bergen", "Healthy")
check(key_at(bergen) == "from the hub", "until it is labeled")
hub.set_secret("bergen.large", {"key": "x" * 100_000})
hub.sees("bergen", "Degraded", "128 KiB")
hub.must("DELETE", SECRETS + "/bergen.large")
hub.sees("bergen", "Healthy")

print("a label is renamed together with its selector")
MAP = "/api/v1/namespaces/default/configmaps/menu"
uids = [site.must("GET", MAP)["metadata"]["uid"] for site in (oslo, bergen)]
before = hub.layout
hub.layout = {"applications": [MENU | {"sites": "kind=store"}], "sites": {"oslo": {"labels": {"kind": "store", "ring": "pilot"}}, "bergen": {"labels": {"kind": "store"}}},
              "rollout": {"waves": [{"name": "pilot", "sites": "ring=pilot", "soak": "1h"}]}}
hub.commit()
hub.until("the pilot has the new label", lambda: menu_at(oslo) == "store")
hub.sees("oslo", "Healthy")
check(menu_at(bergen) == "shop", "the next wave has the old one")
hub.do("abort")
hub.until("a rollback restores it", lambda: menu_at(oslo) == "shop")
hub.layout = before
hub.commit()
hub.until("without its entry, a Site has its former labels", lambda: hub.must("GET", "/apis/skerry.io/v1/sites/oslo")["metadata"]["labels"] == {"kind": "shop"})
check(uids == [site.must("GET", MAP)["metadata"]["uid"] for site in (oslo, bergen)], "nothing was deleted meanwhile")
hub.layout = {"applications": [MENU | {"sites": "menu=full"}], "sites": {name: {"labels": {"menu": "full"}} for name in ("oslo", "bergen")}}
hub.commit()
hub.reaches("Complete")
hub.until("a complete rollout settles the labels", lambda: hub.must("GET", "/apis/skerry.io/v1/sites/oslo")["spec"].get("keepsLabels"))
offer = hub.status("oslo")["offer"]["content"]
del hub.layout["sites"]["oslo"]
hub.commit()
hub.reaches("Complete")
check(hub.status("oslo")["offer"]["content"] == offer, "so a dropped entry takes no application away")

for name in "oslo", "bergen":
    hub.set_secret(name + ".skerry-settings", {"s3-access-key": "same"})
hub.notes("share an S3 access key")
hub.sees("oslo", "Progressing", "no server has a node")
done()
