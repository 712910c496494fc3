#!/usr/bin/env python3
"""While a hub renders for one site, it answers the others."""
from fleet import *
from simulated import Simulated, trust

APPLICATIONS = [{"name": "till", "path": "till"}]


def ticks():
    with open("/proc/%d/stat" % hub.process.pid) as file:
        return int(file.read().split()[15])  # of the processes that have rendered


hub = Hub({"fleet.yaml": json.dumps({"applications": APPLICATIONS}), "till/a.yaml": config_map("till", "one")})
context, first = trust(hub), hub.revision
slow, quick = (Simulated(context, name, hub.token(name, pace=name)).connect().follow(first) for name in ("slow", "quick"))
hub.sees("quick", "Healthy")

# Four thousand keys: the test ends long before they are made.
idle = ticks()
hub.push({"fleet.yaml": json.dumps({"applications": APPLICATIONS + [{"name": "keys-%d" % n, "path": "keys", "sites": "pace=slow"} for n in range(999)]}),
          "keys/Chart.yaml": "{apiVersion: v2, name: keys, version: 1.0.0}", "keys/templates/a.yaml": '{{range until 4}}{{$_ := genCA "a" 1}}{{end}}'})
hub.until("the hub is rendering", lambda: ticks() > idle + 100)

quick.report(health="Degraded")
hub.sees("quick", "Degraded")
quick.files, quick.said = {}, {}
check(any('"one"' in text for text in quick.connect().follow(first).files.values()), "a site that has lost its files comes in and fetches them")
check(hub.status()["revision"] == first, "while the new commit is still being rendered")
hub.process.kill()
done()
