#!/usr/bin/env python3
"""Upgrades gate a rollout; certificates only degrade a site; a stored link state is not trusted."""
import base64
import json
import ssl

from fleet import Hub, Site, config_map
from health import cause
from lib import check, done, sh, temp_dir

PLAN = "/apis/skerry.io/v1/upgradeplans/default"
LAYOUT = {"applications": [{"name": "menu", "path": "menu"}, {"name": "skerry", "path": "skerry", "timeout": "1s", "rollback": False}],
          "rollout": {"waves": [{"name": "pilots", "sites": "ring=pilot"}], "maxUnhealthy": 0, "onFailure": "Stop"}}


def upgrade_to(version, **spec):
    plan = {"apiVersion": "skerry.io/v1", "kind": "UpgradePlan", "metadata": {"name": "default"}, "spec": {"version": version, **spec}}
    return {"skerry/plan.yaml": json.dumps(plan)}


def set_node(version):
    """A Node without a machine: the planner waits for it until it has the version."""
    pilot.patch("/api/v1/nodes/till/status", {"status": {"nodeInfo": {"containerRuntimeVersion": "skerry://" + version},
                                                        "conditions": [{"type": "Ready", "status": "True"}]}})


def expired_certificate():
    path = temp_dir() + "/tls.pem"
    sh("openssl", "req", "-x509", "-newkey", "ed25519", "-nodes", "-subj", "/CN=shop", "-days", "1", "-keyout", "/dev/null", "-out", path)
    with open(path) as file:
        der = ssl.PEM_cert_to_DER_cert(file.read())
    # Both times are UTCTime, which starts with the year. The site does not verify the signature.
    start = der.index(b"\x30\x1e\x17\x0d") + 4
    return ssl.DER_cert_to_PEM_cert(der[:start] + b"01" + der[start + 2:start + 15] + b"02" + der[start + 17:])


hub = Hub({"fleet.yaml": json.dumps(LAYOUT), "menu/a.yaml": config_map("menu", "soup"), "skerry/a.yaml": config_map("note", "none")})
pilot = Site(hub, "pilot", hub.token("pilot", ring="pilot"))
shop = Site(hub, "shop", hub.token("shop"))
for site in hub.sites:
    hub.sees(site.name, "Healthy")

hub.do("pause")
hub.push({"menu/a.yaml": config_map("menu", "stew")})
certificate = base64.b64encode(expired_certificate().encode()).decode()
pilot.must("POST", "/api/v1/namespaces/default/secrets", {"metadata": {"name": "web"}, "type": "kubernetes.io/tls", "data": {"tls.crt": certificate, "tls.key": ""}})
hub.sees("pilot", "Degraded", "Secret default/web expired at 2002")
hub.do("resume")
hub.until("an expired certificate does not stop a commit", lambda: shop.text("menu") == pilot.text("menu") == "stew")
hub.reaches("Degraded")
pilot.must("DELETE", "/api/v1/namespaces/default/secrets/web")
hub.reaches("Complete")

pilot.must("POST", "/api/v1/nodes", {"metadata": {"name": "till", "labels": {"node-role.kubernetes.io/control-plane": "true"}}})
set_node("0.1.0")
hub.push(upgrade_to("v0.1.1"))
hub.until("an upgrade is in progress", lambda: cause(hub.status("pilot"), "UpgradeInProgress"))
pilot.must("POST", "/api/v1/namespaces/default/pods", {"metadata": {"name": "marker"}, "spec": {"nodeName": "till", "containers": [{"name": "c", "image": "none"}]}})
hub.until("the next periodic report arrives", lambda: hub.status("pilot")["pods"]["total"] == 1)
check(hub.status("pilot")["state"] == "Progressing" and shop.admin("GET", PLAN)[0] == 404, "the next wave waits, beyond the Application's timeout")
set_node("0.1.1")
hub.reaches("Complete")
check(shop.admin("GET", PLAN)[0] == 200 and "0.1.1" in hub.do("sites", "-o", "wide"), "it follows when the node has the version, which the hub shows")

set_node("0.1.1")
hub.push(upgrade_to("v0.9.0"))
hub.sees("pilot", "Degraded", "the upgrade to v0.9.0 has stopped")
hub.reaches("Stopped")
check(shop.must("GET", PLAN)["spec"]["version"] == "v0.1.1", "a stopped upgrade goes no further")

pilot.patch("/api/v1/nodes/till/status", {"status": {"conditions": [{"type": "Ready", "status": "Unknown"}]}})
hub.sees("pilot", "Degraded", "Node till is unreachable")

check("link      connected" in shop.do("status"), "a site says that it is connected")
shop.kill()
for flag in ("--hub", "--hub-token", "--site-name", "--hub-heartbeat"):
    at = shop.argv.index(flag)
    del shop.argv[at:at + 2]
shop.start()
check("link      not connected" in shop.do("status"), "but not after a restart without the hub's settings: " + shop.do("status"))
done()
