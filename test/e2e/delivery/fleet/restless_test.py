#!/usr/bin/env python3
"""A site that tells of ever other APIs holds up neither the roll-out nor the other sites."""
from fleet import *
from simulated import Simulated, frame, trust
import gzip, threading


def rules(version):
    return frame(b"u", gzip.compress(json.dumps({"version": version}).encode()))


# With v1.37 ten keys are made, and with v1.38 two thousand: the test ends long before those are.
KEYS = """{{if hasPrefix "v1.38" .Capabilities.KubeVersion.Version}}{{range until 4}}{{$_ := genCA "a" 1}}{{end}}{{end}}
{{if and (hasPrefix "v1.37" .Capabilities.KubeVersion.Version) (hasPrefix "keys-49" .Release.Name)}}{{$_ := genCA "a" 1}}{{end}}"""
hub = Hub({"fleet.yaml": json.dumps({"applications": [{"name": "till", "path": "till", "sites": "pace=calm"}] +
                                     [{"name": "keys-%d" % n, "path": "keys", "sites": "pace=restless"} for n in range(500)]}),
           "till/a.yaml": config_map("till", "one"), "keys/Chart.yaml": "{apiVersion: v2, name: keys, version: 1.0.0}", "keys/templates/a.yaml": KEYS})
context, first = trust(hub), hub.revision
restless, calm = (Simulated(context, name, hub.token(name, pace=name)).connect().follow(first) for name in ("restless", "calm"))
hub.sees("calm", "Healthy")
enough = threading.Event()


def change_again_and_again():
    for n in range(150):  # fewer than end its connection
        restless.socket.sendall(rules("v1.37.%d" % n))
        if enough.wait(.2):
            return


changing = threading.Thread(target=change_again_and_again, daemon=True)
changing.start()
hub.push({"till/a.yaml": config_map("till", "two")})
calm.follow(hub.revision)
check(changing.is_alive(), "a commit is rolled out while a site changes its API faster than that can be rendered")
enough.set()
changing.join()

second = hub.revision
hub.do("pause", "restless")  # it fetches nothing, and its wave would wait for that
hub.reaches("Complete")
late = Simulated(context, "late", hub.token("late", pace="restless")).connect().follow(second)
hub.push({"till/a.yaml": config_map("till", "three")})
calm.socket.settimeout(30)
while calm.order["revision"] != hub.revision:
    calm.go_on = lambda: None  # it is slow to fetch, so the roll-out stays on its way
    calm.read()
del calm.go_on

late.said = {}
late.connect(facts=rules("v1.38.0"))
hub.sees("late", "Progressing")
calm.report(tree=calm.order["tree"], revision=hub.revision, health="Degraded")
hub.reaches("Stopped")
check(calm.follow(second), "while much is rendered for a site that came back as another, a roll-out stops and its sites return")
new = Simulated(context, "new", hub.token("new", pace="restless")).connect(facts=rules("v1.35.0")).follow(second)
check(new.order["revision"] == second, "and a new site has its turn, and gets the last commit that went through")
hub.process.terminate()
hub.until("the hub ends when it is told to", lambda: hub.process.poll() is not None)
done()
