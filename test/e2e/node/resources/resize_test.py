#!/usr/bin/env python3
"""Running pods get other sizes: what the API takes, what the node grants, and what containers see of it."""
from helpers import *

V2 = os.path.exists("/sys/fs/cgroup/cgroup.controllers")
PATCH = {"Content-Type": "application/strategic-merge-patch+json"}
s = Server(leaving_memory(500), "--eviction-hard=memory.available<0", "--pod-max-pids=77", node=True)
s.wait_node()
s.account_token()


def size(cpu, mib, cpu_limit=None, mib_limit=None):
    return {"requests": {"cpu": "%dm" % cpu, "memory": "%dMi" % mib}, "limits": {"cpu": "%dm" % (cpu_limit or cpu), "memory": "%dMi" % (mib_limit or mib)}}


def resize(name, **sizes):
    return s.admin("PATCH", PODS + name + "/resize", {"spec": {"containers": [{"name": c, "resources": r} for c, r in sizes.items()]}}, headers=PATCH)


def status(name):
    return s.must("GET", PODS + name)["status"]


def settled(name):
    pod = s.must("GET", PODS + name)
    now = pod["status"]
    return (ready(now) and now["observedGeneration"] == pod["metadata"]["generation"] and not any("Resize" in c["type"] for c in now["conditions"])
            and [c.get("resources") for c in now["containerStatuses"]] == [c["resources"] for c in pod["spec"]["containers"]])


def restarts(name):
    return [c["restartCount"] for c in status(name)["containerStatuses"]]


def inside(name, container, script):
    return sh(SKERRY, "kubectl", "--kubeconfig", s.kubeconfig, "exec", name, "-c", container, "--", "sh", "-c", script).stdout


def limits_seen(name, container):
    files = "memory.max cpu.max" if V2 else "memory/memory.limit_in_bytes cpu*/cpu.cfs_quota_us"
    memory, quota = inside(name, container, "cd /sys/fs/cgroup; cat " + files).split()[:2]
    return int(quota) // 100, int(memory) // MI


def of_group(path, file):
    return int(open(glob.glob("/sys/fs/cgroup/%sskerry-*%s*/kubepods/%s/%s" % ("" if V2 else "*/", s.instance, path, file))[0]).read())


def refused(answer, code, words):
    check(answer[0] == code and words in answer[1].get("message", ""), "refused: %s (%s)" % (words, answer[1].get("message")))


MEMORY = "memory.max" if V2 else "memory.limit_in_bytes"
by_restart = [{"resourceName": "memory", "restartPolicy": "RestartContainer"}]
_, pod = pods.make(s, "p", pods.shell(STAY, name="a", resources=size(200, 32)), pods.shell(STAY, name="b", resources=size(200, 32), resizePolicy=by_restart),
                   restartPolicy="OnFailure", terminationGracePeriodSeconds=2)
group = "pod" + pod["metadata"]["uid"]
until("a guaranteed pod runs and says what it has", lambda: settled("p"))
check(of_group("", MEMORY) == 500 * MI and of_group(group, "pids.max") == 77, "the node's settings are in the control groups")

resize("p", a=size(150, 100), b=size(600, 32))
until("it grows", lambda: settled("p"))
check((limits_seen("p", "a"), limits_seen("p", "b"), restarts("p")) == ((150, 100), (600, 32), [0, 0]), "containers see that, without a restart")
check(of_group(group, MEMORY) == 132 * MI, "the pod's group has the sum")

pod = s.must("GET", PODS + "p/resize")
del pod["metadata"]["resourceVersion"]
pod["spec"]["containers"][1].update(resources=size(200, 24), image="not/taken")
s.must("PUT", PODS + "p/resize", pod)
until("it shrinks by a replacement, of which only the sizes count", lambda: settled("p"))
check((limits_seen("p", "b"), restarts("p"), of_group(group, MEMORY)) == ((200, 24), [0, 1], 124 * MI), "who asked for a restart had one, though it ended well")

refused(resize("p", a=size(150, 100, 300)), 422, "Pod QOS Class may not change")
refused(resize("p", a={"limits": None}), 422, "resource limits cannot be removed")
refused(resize("p", a={"limits": {"ephemeral-storage": "1Gi"}}), 422, "only cpu and memory resources are mutable")
refused(resize("p", other=size(1, 1)), 422, "may not be added or removed")
refused(resize("p", a=size(150, 600)), 403, "node didn't have enough allocatable resources: memory")

pods.make(s, "whole", pods.shell(STAY), resources=size(100, 300, 300, 310))
until("a pod with sizes as a whole runs", lambda: settled("whole"))
check(limits_seen("whole", "c") == (300, 310), "its container sees them")
first, later = map(int, inside("whole", "c", "cat /proc/1/oom_score_adj /proc/self/oom_score_adj").split())
check(first == later > 0, "what is started in it later is killed as readily")
check(of_group("burstable", "cpu.weight" if V2 else "cpu.shares") == (4 if V2 else 102), "its class weighs what it asks for")
resize("p", a=size(150, 250))
until("what does not fit now is deferred", lambda: condition(status("p"), "PodResizePending").get("reason") == "Deferred")
s.kill()
s.start()
generation = resize("p", a=size(150, 260))[1]["metadata"]["generation"]
until("also by the node's next life", lambda: condition(status("p"), "PodResizePending").get("observedGeneration") == generation)
check(limits_seen("p", "a") == (150, 100) and status("p")["containerStatuses"][0]["allocatedResources"]["memory"] == "100Mi", "it keeps what it had")
s.must("PATCH", PODS + "whole/resize", {"spec": {"resources": size(100, 20, 200, 40)}}, headers=PATCH)
until("until the other one has shrunk", lambda: settled("p") and settled("whole"))
check((limits_seen("p", "a"), limits_seen("whole", "c"), restarts("p")) == ((150, 260), (200, 40), [0, 1]), "both have their new sizes")

s.must("POST", "/api/v1/namespaces/default/resourcequotas", {"metadata": {"name": "q"}, "spec": {"hard": {"requests.memory": "320Mi"}}})
s.must("POST", "/api/v1/namespaces/default/limitranges", {"metadata": {"name": "l"}, "spec": {"limits": [{"type": "Container", "max": {"cpu": "400m"}}]}})
used = lambda: s.must("GET", "/api/v1/namespaces/default/resourcequotas/q").get("status", {}).get("used", {}).get("requests.memory")
until("a quota counts them", lambda: used() == "304Mi")
refused(resize("p", a=size(150, 300)), 403, "exceeded quota")
refused(resize("p", a=size(500, 260)), 403, "maximum cpu usage per Container is 400m")

inside("p", "a", "dd if=/dev/zero of=/dev/shm/x bs=1M count=20")
resize("p", a=size(150, 16))
until("no limit is set below what is in use", lambda: "below current usage" in condition(status("p"), "PodResizeInProgress").get("message", ""))
check(used() == "304Mi", "and the quota counts what the pod still has")
inside("p", "a", "rm /dev/shm/x")
until("it is when that is free", lambda: settled("p") and used() == "60Mi")

s.must("PATCH", PODS + "whole", {"spec": {"containers": [{"name": "c", "image": status("whole")["containerStatuses"][0]["imageID"]}]}}, headers=PATCH)
until("a container that is given another image starts again", lambda: settled("whole") and restarts("whole") == [1])
done()
