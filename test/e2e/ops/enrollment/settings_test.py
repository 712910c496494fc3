#!/usr/bin/env python3
"""Settings roll out in waves, also to a site that registered with a token, and a site undoes those that cut it off."""
import json
import os

from e2e.delivery.fleet.health import cause
from lib import IP, SKERRY, check, done, sh
from machines import Office, mac

GOOD = {"upgrade-soak": "1s", "upgrade-timeout": "25s", "max-pods": 50}
SITES = {"oslo": {"labels": {"ring": "pilot"}, "machines": [{"name": "a", "mac": mac(1)}]}}
hub = Office({"settings": GOOD | {"max-pod": 1}, "sites": SITES, "rollout": {"maxUnhealthy": 0, "waves": [{"name": "pilot", "sites": "ring=pilot"}]}})


def roll_out(settings):
    hub.layout["settings"] = settings
    hub.commit()


def max_pods(machine):
    code, nodes = machine.ask("GET", "/api/v1/nodes")
    return code == 200 and nodes["items"][0]["status"]["capacity"]["pods"]


def restarts(machine):
    return machine.tail(10**6).count("restarting to try")


def planned_findings():
    plan = sh(SKERRY, "hub", "plan", hub.git.git("rev-parse", "HEAD").strip(), "-o", "json", *hub.own, "--config", os.devnull, check=False)
    return " ".join(finding["message"] for finding in json.loads(plan.stdout)["findings"] if finding["breaks"])


def stops_with(words):
    hub.reaches("Stopped")
    check(words in hub.status()["message"], hub.status()["message"])
    hub.sees("oslo", "Healthy")


oslo = hub.plug_in(1, *hub.with_token, "--s3-passphrase", "the site's own", node=True)
hub.shows(1, "Joining", 'did you mean "max-pods"')
roll_out(GOOD)
hub.reaches("Complete")
bergen = hub.lan.machine().run("server", "--hub", f"https://{IP}:7443", "--hub-token", hub.token("bergen"), "--site-name", "bergen",
                               "--hub-heartbeat", "2s", "--upgrade-soak", "1s", node=True)
for name, machine in ("oslo", oslo), ("bergen", bergen):
    hub.sees(name, "Healthy")
    check(max_pods(machine) == "50", name + " has the setting")

check(not planned_findings(), "a plan accepts valid settings")
for wrong, words in [({"cluster-cidr": "10.70.0.0/16"}, "only when a machine enrolls"), ({"cluster-reset": True}, "cannot be set from the hub"),
                     ({"hub-heartbeat": "9s"}, "another value on this machine, from --hub-heartbeat"), ({"write-kubeconfig-mode": 420}, "in quotes"),
                     ({"upgrade-soak": "10m"}, "shorter than upgrade-timeout")]:
    roll_out(GOOD | wrong)
    stops_with(words)
    if wrong.keys() & {"cluster-reset", "write-kubeconfig-mode"}:
        check(words in planned_findings(), "a plan finds that too")
check(restarts(oslo) == 0, "refused settings cause no restart")
roll_out(GOOD | {"node-ip": "10.98.7.222"})
stops_with("does not have the address")

roll_out(GOOD | {"hub-proxy": "http://127.0.0.1:9", "max-pods": 60})
hub.until("the site tries a proxy that does not exist", lambda: max_pods(oslo) == "60")
check("trying new settings" in oslo.skerry("upgrade", "v9.0.0", *oslo.own, "--config", os.devnull).stderr, "it refuses an upgrade meanwhile")
oslo.lose_power()
oslo.start()
stops_with("returned to its previous settings")
hub.until("it has undone them by itself, after a power cut too", lambda: max_pods(oslo) == "50")
check(restarts(bergen) == 1 and not os.path.exists(oslo.data + "/machine/trial.json"), "the next wave got none of them")

print("a machine's own setting appears later")
oslo.stop()
oslo.argv += ["--max-pods", "70"]
oslo.start()
hub.until("the hub shows it", lambda: "max-pods has another value" in str(hub.status("oslo")))
oslo.stop()
del oslo.argv[-2:]
oslo.start()
hub.until("and its end", lambda: "max-pods has another value" not in str(hub.status("oslo")))

print("secret settings, and a site that grows")
hub.set_secret("bergen.skerry-settings", {"s3-acess-key": "x"})
hub.until("a wrong secret setting shows at the hub", lambda: "s3-access-key" in cause(hub.status("bergen"), "SettingsFailed").get("message", ""))
NODE = "/api/v1/nodes/" + bergen.name
failed = bergen.must("GET", NODE)["metadata"]["annotations"]["skerry.io/settings-state"]
bergen.kubectl("annotate", "node", bergen.name, "skerry.io/settings-")
hub.until("the node tries again on request", lambda: bergen.must("GET", NODE)["metadata"]["annotations"]["skerry.io/settings-state"] != failed)
os.makedirs(bergen.data + "/machine/trial.json")
hub.set_secret("bergen.skerry-settings", {"upgrade-timeout": "99s"})
hub.sees("bergen", "Degraded", "cannot store the settings")
os.rmdir(bergen.data + "/machine/trial.json")
hub.until("a failed write is repeated", lambda: "Done" in str(bergen.ask("GET", NODE)) and restarts(bergen) == 2)
hub.sees("bergen", "Healthy")
SITES["oslo"]["machines"].append({"name": "b", "mac": mac(2)})
roll_out(GOOD)
hub.reaches("Degraded")  # All waves have finished, but the machine is missing.
hub.sees("oslo", "Degraded", "Git declares: b")
second = hub.plug_in(2, *hub.with_token, node=True)
hub.shows(2, "Approved", "Add `cluster-init: true`")
SITES["oslo"]["settings"] = GOOD | {"cluster-init": True, "upgrade-timeout": "5m"}
roll_out({})
hub.reaches("Complete")
check(bergen.tail(10**6).count("keeping the new") == 3 and max_pods(bergen) == "110", "the rollout waits until a site without settings has the defaults")
hub.shows(2, "Ready")
with open(second.data + "/machine/settings.json", encoding="utf-8") as file:
    check("the site's own" in file.read(), "a further server gets the passphrase that the site uses")
hub.sees("oslo", "Healthy")
hub.plug_in(3)
hub.do("machines", "approve", hub.shows(3, "Pending")["fingerprint"], "oslo/c")
hub.sees("oslo", "Progressing", "a server has no node")
done()
