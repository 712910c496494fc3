#!/usr/bin/env python3
"""Roll-outs over real sites: waves, stop and return, pause, abort, "not now", windows, broken commits."""
from fleet import *


def commit(text, soak="0s", **rollout):
    waves = [{"name": "pilots", "sites": "ring=pilot", "soak": soak}]
    return {"till/a.yaml": config_map("till", text),
            "fleet.yaml": json.dumps({"applications": [{"name": "till", "path": "till", "rollback": False}],
                                      "rollout": {"waves": waves, "maxUnhealthy": 0, **rollout}})}


def run(*texts):
    hub.until("the sites run " + ", ".join(texts), lambda: tuple(site.text("till") for site in hub.sites) == texts)


def is_spared(name):
    return hub.status(name)["offer"]["revision"] != hub.revision


hub = Hub(commit("one"))
pilot = Site(hub, "pilot", hub.token("pilot", ring="pilot"))
shop = Site(hub, "shop", hub.token("shop"), "--site-time-zone", "Asia/Tokyo")
for site in hub.sites:
    hub.sees(site.name, "Healthy")

pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "probe"}, "spec": {"restartPolicy": "Never", "containers": [{"name": "c", "image": "none"}]}}
hub.push(commit("two") | {"till/pod.yaml": json.dumps(pod)})
run("two", "one")
hub.kill()
hub.until("the pilot's pod fails while the hub is dead",
          lambda: pilot.admin("PATCH", "/api/v1/namespaces/default/pods/probe/status", {"status": {"phase": "Failed"}}, headers=MERGE)[0] == 200)
hub.start()
hub.reaches("Stopped")
check("unhealthy" in hub.do("status") and is_spared("shop"), "it says why, and the second wave was never offered it")
late = Site(hub, "late", hub.token("late"))
run("one", "one", "one")
hub.sees("pilot", "Healthy")

hub.do("pause")
hub.push(commit("three", soak="1h") | {"till/pod.yaml": None})
hub.reaches("Paused")
check(is_spared("pilot"), "nothing is offered in a pause")
hub.do("resume")
hub.until("the first wave soaks", lambda: "soaking" in hub.status()["message"])
run("three", "one", "one")
hub.do("abort")
run("one", "one", "one")
hub.do("retry")
run("three", "one", "one")

shop.do("hold", "a sale")
hub.sees("shop", "Held", "a sale")
hub.do("pause", "late")
hub.push(commit("four", absentTimeout="0s"))
hub.reaches("Complete")
run("four", "one", "one")
shop.do("release")
hub.do("resume", "late")
run("four", "four", "four")

tokyo = time.gmtime().tm_hour + 9
hub.push(commit("five", windows=[{"sites": "!ring", "from": "%d:00" % ((tokyo - 1) % 24), "to": "%d:00" % ((tokyo + 2) % 24)}]))
run("five", "five", "four")
check(is_spared("late"), "a window is open in Tokyo, and not in Greenwich")
hub.until("a site publishes its windows for the rebalancer, also before it takes the commit",
          lambda: "windows" in late.must("GET", "/api/v1/namespaces/kube-system/configmaps/site-status")["data"].get("maintenanceWindows", ""))
hub.patch(SITES + "late", {"metadata": {"labels": {"ring": "free"}}})
hub.reaches("Complete")

hub.push({"fleet.yaml": "aplications: []"})
hub.until("a broken fleet's file is named", lambda: hub.status()["state"] == "Failed" and "aplications" in hub.status()["message"])
hub.push(commit("six") | {"till/b.yaml": "kind: ["})
hub.sees("shop", "Healthy", "till/b.yaml")
run("five", "five", "five")

print("what only the pilots cannot have")
hub.patch(SITES + "late", {"metadata": {"labels": {"ring": None}}})
but_for_pilots = json.loads(commit("", soak="1h")["fleet.yaml"]) | {"groups": [{"sites": "!ring", "values": {"tag": "seven"}}]}
hub.push({"fleet.yaml": json.dumps(but_for_pilots), "till/a.yaml": config_map("till", "${values.tag}"), "till/b.yaml": None})
hub.reaches("Stopped")
check("pilot: cannot send revision" in hub.status()["message"] and is_spared("shop"), "a commit that cannot be rendered for the pilots goes no further")

hub.push(commit("five") | {"till/a.yaml": None, "till/Chart.yaml": "{apiVersion: v2, name: till, version: 1.0.0}",
                           "till/templates/a.yaml": '{{ if lookup "v1" "Namespace" "" "default" }}{{ fail "needs a licence" }}{{ end }}'})
hub.reaches("Stopped")
hub.sees("pilot", "Healthy")
check("needs a licence" in hub.do("status"), "the hub still knows why, after the site has returned")
hub.until("and so does an event", lambda: "needs a licence" in hub.kubectl("get", "events", "-A"))

print("a pilot that refuses the commit")
renamed = json.loads(commit("", healthTimeout="2s")["fleet.yaml"]) | {"applications": [{"name": "other", "path": "other"}]}
hub.push({"fleet.yaml": json.dumps(renamed), "other/a.yaml": config_map("other", "one")})
hub.until("it holds the later wave back", lambda: "waiting for one of them to be healthy with the commit" in hub.status()["message"])
check(is_spared("shop"), "which is not offered the commit")
hub.do("pause", "pilot")
hub.until("until the pilot is paused", lambda: not is_spared("shop"))
done()
