#!/usr/bin/env python3
"""What nobody, the holder of a token, and a site that was broken into get from a hub."""
from fleet import *
from simulated import *

hub = Hub({"fleet.yaml": "applications: [{name: till, path: till}, {name: vault, path: vault, sites: kind=bank}]",
           "till/a.yaml": config_map("till", "for ${site.name}"), "vault/a.yaml": config_map("vault", "the combination")})
context = trust(hub)


def refusal(action):
    try:
        action()
    except (Refused, ConnectionError, ssl.SSLError) as why:
        return str(why)
    return ""


def comes(name, token=""):
    return refusal(Simulated(context, name, token).connect)


def ends(site):
    return refusal(lambda: site.follow("none"))


shops, once = hub.token("shop-*", "--uses", "0", kind="shop"), hub.token("bank-*", kind="bank")
bank = Simulated(context, "bank-1", once).connect().follow(hub.revision)
shop = Simulated(context, "shop-1", shops).connect("&labels=kind%3Dbank").follow(hub.revision)
check("the combination" in str(bank.files) and "for shop-1" in str(shop.files), "each site gets what is for it")
check("vault" not in str(shop.files), "and nothing else")
check(comes("shop-1") == comes("shop-9") and "401" in comes("shop-9"), "nobody comes in without a token, or learns which names there are")
check("401" in comes("shop-2", shops[:-16] + 16 * "a"), "nor with a wrong one")
check("401" in comes("bank-2", once), "nor with one that is used up")
check("401" in comes("shop-2", hub.token("shop-2", "--ttl", "1ns")), "or has expired")
check("403" in comes("bank-2", shops), "a token is for its own names")
check("is taken" in comes("shop-1", shops) and "is taken" in comes("shop-1", hub.token("shop-1")), "and not for one that is taken")
check(hub.call("POST", "/v1-skerry/join", {"nodeName": "n", "nodePassword": 32 * "a"}, token=shops.replace("::site:", "::node:"))[0] == 401, "no node joins with it")
check(hub.admin("GET", "/api", port=7443)[0] == 404, "the sites' port has no API")
hub.must("POST", SITES[:-1], {"apiVersion": "skerry.io/v1", "kind": "Site", "metadata": {"name": "shop-3", "labels": {"kind": "bank"}}})
check("is taken" in comes("shop-3", shops) and not comes("shop-3", hub.token("shop-3")), "a prepared Site is only for a token with its very name")

for application, path in (("vault", ""), ("vault", "spec.json"), ("till", "../vault/spec.json"), ("", "fleet.yaml")):
    shop.socket.sendall(shop.want(application, path))
    check("not among this site's files" in ends(shop), "it cannot read %s/%s" % (application, path))
    shop.connect().order = {}
    while not shop.order:
        shop.read()
shop.report(problem="\x1b[2J" + 5000 * "x", offer={"content": bank.order["tree"]}, nodes=100 * [7], pods="many")
hub.sees("shop-1", "Healthy", "?[2Jxxx")
check(len(str(hub.status("shop-1"))) < 1500 and bank.order["tree"] not in str(hub.status("shop-1")), "of a report, only what belongs there is kept")
for what, bad in (("a huge frame", b"r\xff\xff\xff"), ("a bomb", frame(b"u", gzip.compress(bytes(9 << 20)))), ("a flood of reports", 250 * frame(b"r", b"{}"))):
    shop.connect().socket.sendall(bad)
    check(ends(shop), what + " ends its connection")

hub.do("revoke", "bank-1")
check("revoked" in ends(bank) and "revoked" in refusal(bank.connect), "a revoked site is cut off, and stays out")
hub.sees("bank-1", "Revoked")
hub.do("reset", "bank-1")
check("401" in refusal(bank.connect), "its key is no good after a reset")
check("the combination" in str(Simulated(context, "bank-1", hub.token("bank-1")).connect().follow(hub.revision).files), "its replacement has its labels")
hub.do("token", "delete", shops)
check("401" in comes("shop-4", shops) and "shop-*" not in hub.do("token", "list"), "a token can be deleted")

misled = Site(hub, "shop-5", "K10" + 64 * "0" + hub.token("shop-5")[67:])
hub.until("a site does not trust another hub than that of its token", lambda: "not the hub that issued the token" in misled.do("status"))
check(hub.admin("GET", SITES + "shop-5")[0] == 404, "and has not registered there")
done()
