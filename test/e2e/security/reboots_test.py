#!/usr/bin/env python3
"""A machine that loses its power again and again: what is cleared away of the earlier starts of a pod takes nothing of the latest."""
from lib import *
import pods


def sandboxes(s):
    return len(os.listdir(s.dir + "/data/sandboxes"))


s = Server(node=True)
s.wait_node()
s.account_token()  # there is a service account for pods
pods.make(s, "p", pods.shell("trap 'exit 0' TERM; while :; do sleep 0.1; done"), restartPolicy="Always")


def runs(times):
    def holds(status):
        c = (status.get("containerStatuses") or [{}])[0]
        return c.get("restartCount") == times and "running" in c.get("state", {})
    return holds


check(runs(0)(pods.wait(s, "p", runs(0))), "the pod runs")
for boot in range(1, 4):
    s.lose_power()
    s.start()
    status = pods.wait(s, "p", runs(boot))
    check(runs(boot)(status), "it runs again after power cut %d: %s" % (boot, [(c.get("restartCount"), c.get("state")) for c in status.get("containerStatuses", [])]))
    # The newest ended container and its sandbox are kept; those before it go in the same moment.
    end = time.monotonic() + 30
    while sandboxes(s) > 2 and time.monotonic() < end:
        time.sleep(0.05)
    check(sandboxes(s) <= 2, "what is older is cleared away")
last = s.must("GET", "/api/v1/namespaces/default/pods/p")["status"]["containerStatuses"][0]
check(last["restartCount"] == 3 and "running" in last["state"], "and the last start has stayed: %s" % last["state"])
done()
