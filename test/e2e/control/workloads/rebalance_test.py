#!/usr/bin/env python3
"""With the setting `rebalance`, pods spread to a node that has joined, within their budgets."""
from collections import Counter

from lib import Lan, check, done
from lib.workloads import APPS, events, ready_pods, workload

BUDGETS = "/apis/policy/v1/namespaces/default/poddisruptionbudgets/"
lan = Lan()
server = lan.machine()
for flags, words in ((["--rebalance=sometimes"], "replicated"), (["--rebalance=all", "--rebalance-hours=at night"], "rebalance-hours"),
                     (["--rebalance=all", "--disable-scheduler"], "built-in scheduler")):
    result = server.skerry("server", "--config", "/dev/null", *flags)
    check(result.returncode != 0 and words in result.stderr, f"{flags} is refused: {result.stderr}")
server.run("server", "--rebalance=replicated", "--rebalance-delay=1s", node=True)


def spread(name):
    return sorted(Counter(pod["spec"]["nodeName"] for pod in ready_pods(server, name)).values())


server.must("POST", APPS + "deployments", workload("web", replicas=4))
server.must("POST", APPS + "statefulsets", workload("guarded", replicas=2))
server.must("POST", APPS + "deployments", workload("cache", replicas=2, pod={"volumes": [{"name": "data", "emptyDir": {}}]}))
server.must("POST", APPS + "deployments", workload("single"))
server.must("POST", BUDGETS, {"metadata": {"name": "guarded"}, "spec": {"minAvailable": 2, "selector": {"matchLabels": {"app": "guarded"}}}})
lan.until("all pods run on one node", lambda: [spread(name) for name in ("web", "guarded", "cache", "single")] == [[4], [2], [2], [1]])

lan.agent(server)
lan.until("the replicas spread to the new node", lambda: spread("web") == [2, 2])
lan.until("a budget defers a move", lambda: any(event.startswith("guarded") for event in events(server, "RebalanceDeferred")))
check(spread("guarded") == [2], "so those pods stay")
server.kubectl("create", "quota", "full", "--hard=pods=2")
lan.until("the quota is in effect", lambda: "/2" in server.kubectl("get", "quota"))
server.must("DELETE", BUDGETS + "guarded")
server.kubectl("cordon", "node-2")
server.kubectl("uncordon", "node-2")
lan.until("a quota that would refuse the replacement defers it too",
          lambda: any("exceeded quota" in event for event in events(server, "RebalanceDeferred")))
server.kubectl("delete", "quota", "full")
lan.until("without both they spread", lambda: spread("guarded") == [1, 1] and len(events(server, "Rebalanced")) == 3)
check(not any(event.startswith(("cache", "single")) for event in events(server, "Rebalanced")), "pods with local data and single pods stay")
done()
