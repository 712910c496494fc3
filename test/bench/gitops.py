#!/usr/bin/env python3
"""What following git costs beyond a server that has the same objects, and how soon a push runs. Prints "name value unit"."""
import os, statistics, sys
sys.path.insert(1, os.path.dirname(os.path.abspath(__file__)) + "/../e2e/delivery/gitops")
from follower import *

APPLICATIONS, OBJECTS = 5, 10
files = {"apps/%d/all.yaml" % a: deployment("web-%d" % a) + "".join(config("c-%d-%d" % (a, o), "x" * 500) for o in range(OBJECTS - 1))
         for a in range(APPLICATIONS)}
files["site/apps.yaml"] = "".join(manifest("skerry.io/v1", "Application", "app-%d" % a, ns="kube-system", spec={
    "source": "gitops", "path": "apps/%d" % a, "targetNamespace": "default"}) for a in range(APPLICATIONS))
git.commit(files)


def megabytes(server, what):
    with open("/proc/%d/smaps_rollup" % server.process.pid) as file:
        return next(int(line.split()[1]) for line in file if line.startswith(what + ":")) / 1024


def memory_at_rest(server):
    """PSS in MB: the median of one sample a second, over two minutes from when the pods run."""
    server.until("the pods run", lambda: all(server.must("GET", DEPLOYMENTS + "web-%d" % a)["status"].get("availableReplicas") for a in range(APPLICATIONS)))
    return statistics.median(time.sleep(1) or megabytes(server, "Pss") for _ in range(120))


def runs(server, script):
    return any(script in str(pod["spec"]) and pod["status"]["phase"] == "Running" for pod in server.get(CORE + "pods?labelSelector=app=web-0")["items"])


s = Server("--disable", "gitops", net=False, node=True)
sh(*s.command("apply", "--server-side", "-R", "-f", git.folder() + "/apps"))
without = memory_at_rest(s)
s.close()

s = Follower("--gitops", git.url(), "--gitops-path", "site", node=True)
s.becomes("it follows", "Synced")
print("gitops_pss %.2f MB" % (memory_at_rest(s) - without))
times = []
for n in range(5):
    script = "exec sleep 100%d" % n
    begin = time.perf_counter()
    commit = s.push({"apps/0/all.yaml": files["apps/0/all.yaml"].replace("exec sleep 999", script)})
    while not runs(s, script):
        assert time.perf_counter() - begin < 60, s.explain()
        time.sleep(0.01)
    times.append(time.perf_counter() - begin)
    s.becomes("it is healthy", "Synced", commit, name="app-0")
print("gitops_push_to_running_s %.2f s" % statistics.median(times))
