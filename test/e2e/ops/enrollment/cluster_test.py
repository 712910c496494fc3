#!/usr/bin/env python3
"""Blank machines form an HA cluster with an agent, take a setting, and spares replace a server and the agent."""
from lib import check, done
from machines import Office, mac, menu_at

PLACES = [{"name": name, "mac": mac(number), "role": "agent" if name == "till" else "server"} for number, name in enumerate(("a", "b", "c", "till"))]
SETTINGS = {"cluster-cidr": "10.60.0.0/16", "upgrade-soak": "1s", "node-monitor-grace-period": "10s", "node-status-update-frequency": "1s"}
hub = Office({"settings": SETTINGS, "sites": {"oslo": {"labels": {"kind": "shop"}, "machines": PLACES}}})
hub.set_secret("oslo.skerry-settings", {"s3-passphrase": "only for servers"})
a, b, c, till = (hub.plug_in(number, *hub.with_token, node=True) for number in range(4))
for number in range(4):
    hub.shows(number, "Ready")
hub.lan.wait_voters(a, 3)
hub.sees("oslo", "Healthy")
check([menu_at(server) for server in (a, b, c)] == ["shop"] * 3, "the three servers are one cluster")
check(till.skerry("ready", *till.own, "--timeout", "60").stdout == "node till is Ready\n", "commands know the agent's role and name")


def nodes():
    return b.must("GET", "/api/v1/nodes")["items"]


def stored_settings(machine):
    with open(machine.data + "/machine/settings.json", encoding="utf-8") as file:
        return file.read()


check(all(node["spec"]["podCIDR"].startswith("10.60.") for node in nodes()), "they have their settings from their first start")
check(not any("restarting to try" in one.tail(10**6) for one in (a, b, c, till)), "and do not restart for them")
check("only for servers" in stored_settings(c) and "only for servers" not in stored_settings(till), "an agent gets no secret settings")
check(all(hub.do("machines", "passphrase", "oslo") in stored_settings(one) for one in (a, b, c)), "all servers fall back to one passphrase")

SETTINGS["max-pods"] = 33
PLACES[3]["settings"] = {"max-pods": 11}
hub.commit()
for machine in a, b, c, till:
    hub.until(f"{machine.name} keeps the settings", lambda machine=machine: "max-pods" in stored_settings(machine))
hub.reaches("Complete")
check([node["status"]["capacity"]["pods"] for node in nodes()] == ["33", "33", "33", "11"], "each node runs with its setting")

b.write("order", item="soup")
for number, dead in (0, a), (3, till):
    dead.lose_power()
    PLACES[number]["mac"] = mac(10 + number)
for number in 0, 3:
    hub.shows(number, "NotReady")
hub.commit()
spare, _ = (hub.plug_in(number, *hub.with_token, node=True) for number in (10, 13))
check([hub.shows(number, "Ready")["node"] for number in (10, 13)] == ["a", "till"], "the spares take the dead machines' names")
hub.lan.wait_voters(spare, 3)
check(spare.must("GET", "/api/v1/namespaces/default/configmaps/order")["data"] == {"item": "soup"}, "the new server has the cluster's data")
hub.sees("oslo", "Healthy")
done()
