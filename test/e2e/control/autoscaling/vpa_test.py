#!/usr/bin/env python3
"""VerticalPodAutoscalers recommend, size new pods, resize running ones, and evict only where that is needed and allowed."""
import json

from lib import Server, check, done
from lib.workloads import APPS, CORE, conditions, events, ready_pods, workload

OBJECTS = "/apis/autoscaling.k8s.io/v1/namespaces/default/verticalpodautoscalers/"
BUDGETS = "/apis/policy/v1/namespaces/default/poddisruptionbudgets/"
HPAS = "/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers/"
# An idle shell uses less than the least recommendation, which is 16Mi.
SMALL = {"requests": {"memory": "8Mi"}, "limits": {"memory": "32Mi"}}
s = Server("--horizontal-pod-autoscaler-sync-period=250ms", node=True)
s.explain = lambda: json.dumps([one.get("status") for one in s.must("GET", OBJECTS)["items"]]) + s.kubectl("get", "events,pods") + s.tail()


def autoscale(name, mode, target=None, **spec):
    s.must("POST", OBJECTS, {"apiVersion": "autoscaling.k8s.io/v1", "kind": "VerticalPodAutoscaler", "metadata": {"name": name}, "spec": {
        "targetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": target or name}, "updatePolicy": {"updateMode": mode},
        "resourcePolicy": {"containerPolicies": [{"containerName": "*", "controlledResources": ["memory"]}]}, **spec}})


def memory(name):
    """The request and the limit that each ready pod runs with."""
    resources = [pod["status"]["containerStatuses"][0].get("resources", {}) for pod in ready_pods(s, name)]
    return [tuple(one.get(which, {}).get("memory") for which in ("requests", "limits")) for one in resources]


def names(name):
    return {pod["metadata"]["name"] for pod in ready_pods(s, name)}


def says(name, condition, words=""):
    found = conditions(s.must("GET", OBJECTS + name)).get(condition, {})
    return found.get("status") == "True" and words in found.get("message", "")


WORKLOADS = {"off": ("Off", 1, SMALL), "initial": ("Initial", 1, SMALL), "in-place": ("InPlaceOrRecreate", 1, SMALL),
             "best-effort": ("InPlaceOrRecreate", 2, {}), "single": ("Recreate", 1, SMALL), "guarded": ("Auto", 2, SMALL),
             "large": ("InPlace", 1, {"requests": {"memory": "200Mi"}})}
for name, (_, replicas, resources) in WORKLOADS.items():
    s.must("POST", APPS + "deployments", workload(name, replicas=replicas, resources=resources))
s.must("POST", BUDGETS, {"metadata": {"name": "guarded"}, "spec": {"minAvailable": 2, "selector": {"matchLabels": {"app": "guarded"}}}})
s.until("all pods run", lambda: all(len(names(name)) == entry[1] for name, entry in WORKLOADS.items()))
first = {name: names(name) for name in WORKLOADS}
for name, (mode, _, _) in WORKLOADS.items():
    autoscale(name, mode)

s.until("each has a recommendation", lambda: all(says(name, "RecommendationProvided") for name in WORKLOADS))
check("16Mi" in s.kubectl("get", "vpa", "off"), "kubectl shows it")
s.until("a pod is resized in place, with its limit", lambda: memory("in-place") == [("16Mi", "64Mi")])
s.until("pods whose QoS class would change are replaced", lambda: memory("best-effort") == [("16Mi", None)] * 2)
s.until("a budget refuses an eviction", lambda: any(event.startswith("guarded") for event in events(s, "FailedEviction")))
check(all(names(name) == first[name] for name in WORKLOADS if name != "best-effort"), "no other pod is replaced")
check([memory(name) for name in ("off", "initial", "single")] == [[("8Mi", "32Mi")]] * 3, "Off, Initial and a single replica keep their size")
check(memory("large") == [("200Mi", None)] and says("large", "LowConfidence"), "nothing is lowered on the first day")

s.must("DELETE", BUDGETS + "guarded")
s.until("without the budget both pods are replaced", lambda: memory("guarded") == [("16Mi", "64Mi")] * 2)
for name in ("off", "initial"):
    s.must("DELETE", CORE + "pods/" + first[name].pop())
s.until("Initial sizes a new pod, and Off does not", lambda: (memory("initial"), memory("off")) == ([("16Mi", "64Mi")], [("8Mi", "32Mi")]))

s.must("POST", APPS + "deployments", workload("refused", replicas=4, resources=SMALL))
s.until("four pods run", lambda: len(names("refused")) == 4)
s.must("POST", CORE + "limitranges", {"metadata": {"name": "small"}, "spec": {"limits": [{"type": "Pod", "max": {"memory": "32Mi"}}]}})
four = names("refused")
autoscale("refused", "Recreate")
s.until("a size beyond a LimitRange is reported", lambda: any(event.startswith("refused") for event in events(s, "FailedResize")))
check(names("refused") == four, "and no pod is evicted for it")


def check_unsized_replacement(cause):
    before = names("refused")
    s.must("DELETE", CORE + "pods/" + min(before))
    s.until("a deleted pod is replaced", lambda: len(names("refused") - before) == 1 and memory("refused") == [("8Mi", "32Mi")] * 4)
    pod = s.must("GET", CORE + "pods/" + min(names("refused") - before))
    check(cause in pod["metadata"]["annotations"]["vpaUpdates"], "with its template's size, and names the cause: " + cause)


def add_quota(name, hard):
    s.must("POST", CORE + "resourcequotas", {"metadata": {"name": name}, "spec": {"hard": hard}})
    return s.until("a quota is counted", lambda: s.must("GET", CORE + "resourcequotas/" + name).get("status", {}).get("used"))


check_unsized_replacement("per Pod")
s.until("no pod is still ending", lambda: not any("deletionTimestamp" in pod["metadata"] for pod in s.must("GET", CORE + "pods")["items"]))
full = add_quota("memory", {"requests.memory": "1Ti"})
s.patch(CORE + "resourcequotas/memory", {"spec": {"hard": full}})
s.until("and is full", lambda: s.must("GET", CORE + "resourcequotas/memory")["status"]["hard"] == full)
s.must("DELETE", CORE + "limitranges/small")
check_unsized_replacement("exceeded quota")
check(not any(event.startswith("refused") for event in events(s, "EvictedByVPA")), "a full quota causes no eviction either")
stuck = CORE + "pods/" + min(names("refused"))
s.patch(stuck, {"metadata": {"finalizers": ["example.com/stuck"]}})
check_unsized_replacement("exceeded quota")
s.patch(stuck, {"metadata": {"finalizers": None}})
s.must("DELETE", OBJECTS + "refused")
s.must("DELETE", APPS + "deployments/refused")
s.must("DELETE", CORE + "resourcequotas/memory")

s.must("POST", APPS + "deployments", workload("slow", resources=SMALL, pod={"terminationGracePeriodSeconds": 3600}))
(slow,) = s.until("a pod that is slow to stop runs", lambda: names("slow"))
autoscale("slow", "Initial")
s.until("and has a recommendation", lambda: says("slow", "RecommendationProvided"))
s.patch(OBJECTS + "slow", {"spec": {"resourcePolicy": {"containerPolicies": [{"containerName": "*", "minAllowed": {"memory": "2Ti"}}]}}})
s.until("which grows beyond the quota", lambda: "2Ti" in json.dumps(s.must("GET", OBJECTS + "slow")["status"]))
add_quota("memory", {"requests.memory": "1Ti"})
s.must("DELETE", CORE + "pods/" + slow)
s.until("its replacement does not wait for room that would not suffice", lambda: names("slow") - {slow})
s.must("DELETE", CORE + "resourcequotas/memory")
s.must("DELETE", OBJECTS + "slow")

BATCH = {"name": "c", "image": "skerry.local/busybox:1", "resources": SMALL, "command": ["sh", "-c", "until [ -e /tmp/go ]; do sleep 0.2; done; exec tail /dev/zero"]}
s.must("POST", "/apis/batch/v1/namespaces/default/jobs", {"metadata": {"name": "batch"}, "spec": {
    "backoffLimit": 0, "template": {"metadata": {"labels": {"app": "batch"}}, "spec": {"restartPolicy": "Never", "containers": [BATCH]}}}})
autoscale("batch", "Off", targetRef={"apiVersion": "batch/v1", "kind": "Job", "name": "batch"})
s.until("a Job has a recommendation", lambda: says("batch", "RecommendationProvided"))
s.kubectl("exec", names("batch").pop(), "--", "touch", "/tmp/go", check=False)
s.until("the OOM kill of its pod raises it above 100Mi", lambda: int(
    s.must("GET", OBJECTS + "batch")["status"]["recommendation"]["containerRecommendations"][0]["target"]["memory"].removesuffix("Mi")) > 100)

s.must("POST", APPS + "deployments", workload("older", replicas=2, resources={"requests": {"memory": "8Mi"}}))
s.until("two pods without limits run", lambda: len(names("older")) == 2)
limits = [{"type": "Container", "max": {"memory": "1Gi"}, "default": {"memory": "64Mi"}}]
s.must("POST", CORE + "limitranges", {"metadata": {"name": "later"}, "spec": {"limits": limits}})
autoscale("older", "Recreate")
s.until("they are replaced under a later LimitRange", lambda: memory("older") == [("16Mi", "128Mi")] * 2)
s.must("DELETE", CORE + "limitranges/later")

s.must("POST", APPS + "deployments", workload("barred", replicas=4, resources=SMALL))
s.until("four pods run", lambda: len(names("barred")) == 4)
add_quota("none", {"pods": "0"})
autoscale("barred", "Recreate")
s.until("a replacement is refused", lambda: any(event.startswith("barred") for event in events(s, "FailedCreate")))
autoscale("later", "Off", "barred")
s.until("five rounds pass", lambda: says("later", "RecommendationProvided"))
check(len(names("barred")) == 3, "so no further pod is evicted")
s.must("DELETE", APPS + "deployments/barred")
s.must("DELETE", CORE + "resourcequotas/none")

large = s.must("GET", OBJECTS + "large")
conditions(large)["LowConfidence"]["lastTransitionTime"] = "2020-01-01T00:00:00Z"
s.must("PUT", OBJECTS + "large/status", large)
s.kill()
s.start()
s.until("a recommendation that is a day old lowers a request, after a restart too", lambda: memory("large") == [("16Mi", None)])
check(names("large") == first["large"], "in place")

autoscale("second", "Recreate", "in-place")
autoscale("custom", "Off", "off", recommenders=[{"name": "other"}])
autoscale("lost", "Off")
s.until("a second autoscaler is refused", lambda: says("second", "ConfigUnsupported", "in-place already changes its pods"))
s.until("and an unknown recommender", lambda: says("custom", "ConfigUnsupported", "spec.recommenders"))
s.until("a missing target is reported", lambda: says("lost", "NoPodsMatched"))
check(len([event for event in events(s, "EvictedByVPA") if not event.startswith("older")]) <= 5, "no pod was evicted twice")
check(sum(event.startswith("older") for event in events(s, "EvictedByVPA")) == 2, "nor under the LimitRange")

s.kubectl("autoscale", "deployment", "single", "--max=1", "--cpu-percent=50")
s.must("POST", HPAS, {"metadata": {"name": "by-memory"}, "spec": {
    "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "single"}, "maxReplicas": 1,
    "metrics": [{"type": "Resource", "resource": {"name": "memory", "target": {"type": "Utilization", "averageUtilization": 50}}}]}})
s.until("an HPA on the same resource is reported", lambda: says("single", "ConflictsWithHPA", "by-memory scales by the utilization of memory"))
check(not says("single", "ConflictsWithHPA", "cpu"), "and one on another resource is not")
s.must("DELETE", HPAS + "by-memory")
s.until("the report ends with it", lambda: not says("single", "ConflictsWithHPA"))

pinned = {"affinity": {"nodeAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": {"nodeSelectorTerms": [
    {"matchFields": [{"key": "metadata.name", "operator": "In", "values": [s.name]}]}]}}}}
for name, pod in ("pinned", pinned), ("outgrown", None):
    s.must("POST", APPS + "deployments", workload(name, replicas=2, pod=pod, resources={"requests": {"memory": "8Mi"}}))
    s.until("two pods run", lambda name=name: len(names(name)) == 2)
    autoscale(name, "InPlaceOrRecreate", resourcePolicy={"containerPolicies": [
        {"containerName": "*", "controlledResources": ["memory"], "minAllowed": {"memory": "64Ti"}}]})
small_pods, pinned_pods = names("outgrown"), names("pinned")
s.until("a resize exceeds the node", lambda: sum(event.startswith("outgrown") for event in events(s, "FailedResize")) >= 2)
check(names("outgrown") == small_pods, "no pod is evicted while no node is large enough")
s.must("POST", "/api/v1/nodes", {"metadata": {"name": "large"}})
s.patch("/api/v1/nodes/large/status", {"status": {"allocatable": {"memory": "128Ti", "cpu": "1"}, "conditions": [{"type": "Ready", "status": "True"}]}})
s.until("one is evicted when there is such a node", lambda: len(names("outgrown")) == 1)
check(len(pinned_pods) == 2 and names("pinned") == pinned_pods, "but none that could not move there")
s.must("DELETE", "/api/v1/nodes/large")

s.patch("/apis/apiextensions.k8s.io/v1/customresourcedefinitions/verticalpodautoscalers.autoscaling.k8s.io",
        {"spec": {"names": {"categories": ["all"]}}})
s.until("the controller stops when the CRD is replaced", lambda: "another installation has defined verticalpod" in s.tail(100000))
s.must("DELETE", CORE + "pods/" + names("initial").pop())
s.until("and new pods are not sized", lambda: memory("initial") == [("8Mi", "32Mi")])
done()
