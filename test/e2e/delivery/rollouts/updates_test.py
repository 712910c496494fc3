#!/usr/bin/env python3
"""Canaries and blue-green with real pods: steps, analysis by every provider, aborts, a server that is killed in between."""
from delivery import *

s = Site(node=True)
PATIENT = {"interval": "1s", "count": 1, "consecutiveErrorLimit": 100}  # a pod is ready before it listens

print("a canary by pods")
s.deploy("web", 4, {"canary": {"canaryService": "web-next", "steps": [
    {"setWeight": 25}, {"pause": {}}, {"analysis": using("rate", service="web-next")}, {"setWeight": 50}, {"pause": {"duration": 1}}]}})
s.becomes("what is missing is told", "web", "Degraded", {}, '"web-next" not found')
s.service("web-next", "web")
s.create("AnalysisTemplate", "rate", args=[{"name": "service"}], metrics=[{"name": "rate", "successCondition": "result[0] >= 0.95", **PATIENT, "provider": {
    "prometheus": {"address": "http://{{args.service}}.default.svc.cluster.local", "query": 'sum(up{job="{{args.service}}"})'}}}])
s.becomes("the first version takes no steps", "web", "Healthy", {1: 4})
s.update("web", "two")
s.becomes("the second waits with a quarter of the pods", "web", "Paused", {1: 3, 2: 1})
s.rollout("abort", "web")
s.becomes("abort takes it back", "web", "Degraded", {1: 4}, "RolloutAborted")
check(s.rollout("promote", "web", check=False).returncode != 0, "then it cannot be promoted")
s.rollout("retry", "web")
s.kill()
s.start()
s.becomes("but tried again, also by a server that was killed", "web", "Paused", {1: 3, 2: 1})
s.rollout("promote", "web")
check("Healthy" in s.rollout("status", "web").stdout and s.sizes("web") == {2: 4}, "promoted, it passes analysis and pause")
s.kubectl("scale", "rollout/web", "--replicas=1")
s.update("web", "three", 0.5)
s.becomes("a single pod gets its canary beside it", "web", "Paused", {2: 1, 3: 1})
s.rollout("promote", "web")
s.becomes("a bad one is aborted by its metric", "web", "Degraded", {2: 1}, 'Metric "rate" assessed Failed')
check(s.rollout("status", "web", check=False).returncode == 1, "which a script can tell")
s.must("DELETE", ARGO + "rollouts/web")
s.until("deleted, it leaves the Service as it was, and nothing else", lambda: not s.sizes("web") and not s.must("GET", ARGO + "analysisruns")["items"]
        and s.must("GET", CORE + "services/web-next")["spec"]["selector"] == {"app": "web"})

print("blue-green, in the place of a Deployment")
active, preview = s.service("till", "till"), s.service("till-next", "till")
s.must("POST", APPS + "deployments", {"metadata": {"name": "till"}, "spec": {"selector": {"matchLabels": {"app": "till"}}, "template": template("till", "one")}})
s.must("POST", "/apis/argoproj.io/v1alpha1/clusteranalysistemplates", argo("ClusterAnalysisTemplate", "smoke", {"metrics": [{"name": "smoke", "provider": {
    "job": {"spec": {"backoffLimit": 0, "template": {"spec": {"restartPolicy": "Never", "containers": [shell("true")]}}}}}}]}))
s.create("AnalysisTemplate", "page", metrics=[{"name": "page", "failureCondition": "asFloat(result) < 1", **PATIENT, "provider": {
    "web": {"url": "http://till/api/v1/query", "jsonPath": "{$.data.result[0].value[1]}"}}}])
s.create("Rollout", "till", workloadRef={"apiVersion": "apps/v1", "kind": "Deployment", "name": "till", "scaleDown": "onsuccess"}, strategy={"blueGreen": {
    "activeService": "till", "previewService": "till-next", "autoPromotionEnabled": False, "scaleDownDelaySeconds": 1,
    "prePromotionAnalysis": {"templates": [{"templateName": "smoke", "clusterScope": True}]}, "postPromotionAnalysis": using("page")}})
s.becomes("the Deployment's pods go once the Rollout's are there", "till", "Healthy", {1: 1})
for version, rate, phase, sizes, serves in (("bad", 0, "Degraded", None, "one"), ("two", 1, "Healthy", {3: 1}, "two")):
    s.patch(APPS + "deployments/till", {"spec": {"template": template("till", version, rate)}})
    s.becomes("version %s waits after its Job" % version, "till", "Paused", words="BlueGreenPause")
    s.until("and is only previewed", lambda: (ask(active), ask(preview)) == ("one", version))
    s.rollout("promote", "till")
    s.becomes("after its promotion it is " + phase, "till", phase, sizes)
    s.until("and version %s serves" % serves, lambda: ask(active) == serves)
generation = s.must("PATCH", APPS + "deployments/till", {"spec": {"replicas": 1}}, headers={"Content-Type": "application/merge-patch+json"})["metadata"]["generation"]
s.until("the Rollout sees that the Deployment is scaled up", lambda: int(s.status("till")["workloadObservedGeneration"]) >= generation)
s.patch(ARGO + "rollouts/till", {"spec": {"replicas": 0}})
s.until("it gives up its pods", lambda: s.status("till").get("phase") == "Healthy" and not s.status("till").get("replicas"))
check(s.must("GET", APPS + "deployments/till")["spec"]["replicas"] == 1, "and leaves the Deployment its own")
s.create("AnalysisRun", "job", metrics=[{"name": "m", "provider": {
    "job": {"spec": {"backoffLimit": 0, "template": {"spec": {"restartPolicy": "Never", "containers": [shell("false")]}}}}}}])
s.until("a Job that fails is a run that fails", lambda: s.status("job", "analysisruns").get("phase") == "Failed")

print("a canary by the Ingress")
s.service("shop", "shop")
s.service("shop-next", "shop")
s.must("POST", "/apis/networking.k8s.io/v1/namespaces/default/ingresses", {"metadata": {"name": "shop"}, "spec": {"ingressClassName": "nginx", "rules": [
    {"host": "shop", "http": {"paths": [{"path": "/", "pathType": "Prefix", "backend": {"service": {"name": "shop", "port": {"number": 80}}}}]}}]}})
s.create("AnalysisTemplate", "requests", metrics=[{"name": "requests", "successCondition": "result.successRate >= 0.99 && result.p99Ms > 0", **PATIENT,
                                                  "provider": {"skerry": {"service": "shop-next"}}}])
s.deploy("shop", 1, {"canary": {"stableService": "shop", "canaryService": "shop-next", "trafficRouting": {"nginx": {"stableIngress": "shop"}}, "steps": [
    {"setCanaryScale": {"replicas": 1}}, {"setHeaderRoute": {"name": "staff", "match": [{"headerName": "Who", "headerValue": {"prefix": "staff."}}]}},
    {"pause": {}},
    {"setMirrorRoute": {"name": "copy", "match": [{"method": {"exact": "GET"}, "path": {"prefix": "/"}}]}}, {"analysis": using("requests")},
    {"setMirrorRoute": {"name": "copy"}}, {"setWeight": 20}, {"pause": {}}]}})
s.becomes("it runs", "shop", "Healthy")
s.until("and answers", lambda: ask(IP) == "one")
answers = set()
for version, first, phase, words in (("deaf", 502, "Degraded", "assessed Failed"), ("two", "two", "Paused", "")):
    s.update("shop", version)
    s.becomes("version %s waits" % version, "shop", "Paused")
    s.until("only a header leads to it", lambda: (ask(IP, Who="staff.ann"), ask(IP, Who="staff-ann")) == (first, "one"))
    s.rollout("promote", "shop")
    s.until("it goes on", lambda: s.status("shop")["currentStepIndex"] != 2)
    s.becomes("by mirrored requests it is " + phase, "shop", phase, words=words, meanwhile=lambda: answers.add(ask(IP)))
s.until("it gets a fifth of the requests", lambda: [ask(IP) for _ in range(20)].count("two") == 4)
s.rollout("promote", "--full", "shop")
s.becomes("then it is the stable one", "shop", "Healthy", meanwhile=lambda: answers.add(ask(IP)))
s.until("and gets all", lambda: {ask(IP) for _ in range(10)} == {"two"})
check(answers <= {"one", "two"}, "no customer has seen an error: %s" % answers)

check("windowSeconds" in s.kubectl("get", "ar", "-o", "json"), "a run shows how long the built-in provider collects requests")

print("a large cluster delays the background analysis")
for number in range(500):
    s.must("POST", "/api/v1/nodes", {"metadata": {"name": "idle-%d" % number}, "spec": {"unschedulable": True}})
s.service("big-next", "big")
s.deploy("big", 1, {"canary": {"canaryService": "big-next", "analysis": using("rate", service="big-next"), "steps": [{"setWeight": 50}, {"pause": {}}]}})
s.becomes("its first version runs", "big", "Healthy")
s.update("big", "two")
s.becomes("the second reaches its pause", "big", "Paused")
check("/big-" in s.kubectl("get", "ar", "-o", "name"), "only once it is measured")
s.patch(ARGO + "rollouts/big", {"spec": {"strategy": {"canary": {"steps": None}}, "template": template("big", "bad", 0.1)}})
s.becomes("a bad version without steps is not promoted", "big", "Degraded", {1: 1}, "RolloutAborted")
done()
