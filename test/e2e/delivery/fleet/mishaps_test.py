#!/usr/bin/env python3
"""A renamed application, a mistyped label, a dependency that fails, a plan that does not end."""
from fleet import *

APPS = "/apis/skerry.io/v1/namespaces/kube-system/applications/"


def layout(till, **rollout):
    return {"fleet.yaml": json.dumps({"rollout": {"onFailure": "Stop", **rollout}, "applications": [
        {"name": till, "path": "till", "dependsOn": ["zone"]}, {"name": "db", "path": "db", "sites": "kind=shop"}, {"name": "zone", "path": "zone"}]})}


def uids():
    return [shop.must("GET", "/api/v1/namespaces/default/configmaps/" + name)["metadata"]["uid"] for name in ("till", "prices")]


def reason(name):
    return shop.must("GET", APPS + name)["status"]["conditions"][0]["reason"]


hub = Hub(layout("till") | {"till/a.yaml": config_map("till", "one"), "till/b.yaml": config_map("prices", "one"), "zone/a.yaml": config_map("zone", "one"),
                            "db/Chart.yaml": "{apiVersion: v2, name: db, version: 1.0.0}", "db/templates/a.yaml": config_map("db", "{{randAlpha 20}}")})
shop = Site(hub, "shop", hub.token("shop", kind="shop"))
hub.sees("shop", "Healthy")
first, password = uids(), shop.text("db")

for what, files in ("a renamed application", layout("cash")), ("a moved file", {"till/b.yaml": None, "zone/b.yaml": config_map("prices", "one")}):
    hub.push(files)
    hub.reaches("Complete")
    check(uids() == first, what + " keeps its objects")

hub.patch(SITES + "shop", {"metadata": {"labels": {"kind": "shpo"}}})
hub.until("a mistyped label takes an application away", lambda: not shop.text("db"))
hub.patch(SITES + "shop", {"metadata": {"labels": {"kind": "shop"}}})
check(hub.until("it comes back", lambda: shop.text("db")) == password, "with the password that its volume knows")

hub.sees("shop", "Healthy")
hub.push({"fleet.yaml": "{applications: [{name: zone, path: zone}], rollout: {healthTimeout: 1s}}"})
hub.sees("shop", "Held", "would remove 2 of 3")
hub.reaches("Complete")
hub.push(layout("cash", onFailure="Return", waves=[{"name": "all", "soak": "1h"}]))
hub.sees("shop", "Healthy")
hub.do("abort")
hub.until("the roll-out returns", lambda: hub.status("shop")["state"] == "Held" or not shop.text("till"))
check(shop.text("till") == "one", "but the site not to what it had refused")

hub.push(layout("cash") | {"till/a.yaml": config_map("till", "two"), "zone/a.yaml": config_map("zone", "two").replace('"data"', '"dta"')})
hub.until("an application waits for its dependency's part of a commit", lambda: (reason("zone"), reason("cash")) == ("DryRunFailed", "DependencyNotReady"))
check(shop.text("till") == "one", "and stays as it was")

for n in range(300):
    hub.must("POST", SITES, {"apiVersion": "skerry.io/v1", "kind": "Site", "metadata": {"name": "s%d" % n}, "spec": {}})
hub.patch("/apis/skerry.io/v1/namespaces/kube-system/sources/gitops", {"spec": {"suspend": True}})
slow = hub.git.commit({"fleet.yaml": 'applications: [{name: db, path: db, helm: {values: {a: "${site.name}"}}}]',
                       "db/templates/a.yaml": "{{range until 4}}{{$_ := genCA $.Values.a 1}}{{end}}"})


def ticks():
    with open("/proc/%d/stat" % hub.process.pid) as file:
        return int(file.read().split()[15])  # of the processes that have rendered


idle = ticks()
asking = subprocess.Popen([SKERRY, "hub", "plan", slow, "--kubeconfig", hub.kubeconfig, "--config", "/dev/null"], stdout=subprocess.PIPE)
hub.until("a plan of minutes is under way", lambda: ticks() > idle + 100)
hub.process.terminate()
check(hub.process.wait(40) == 0 and asking.communicate()[0] == b"" and asking.returncode == 1, "the hub stops, and gives no half report")
done()
