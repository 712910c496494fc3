#!/usr/bin/env python3
"""Servers that are registered for the three metrics APIs come before what is built in."""
from urllib.parse import unquote
from workloads import *
sys.path.insert(1, os.path.dirname(os.path.abspath(__file__)) + "/../../api/extension")
from sample_api import SampleApi, make_certificate

REGISTERED = "/apis/apiregistration.k8s.io/v1/apiservices"
VERSIONS = {"metrics.k8s.io": "v1beta1", "custom.metrics.k8s.io": "v1beta2", "external.metrics.k8s.io": "v1beta1"}
s = Cluster(node=False)
items = {}  # by what follows the namespace in a request


class Adapter(SampleApi):
    def serve(self, h, body):
        asked = unquote(h.path).partition("/namespaces/default/")[2]
        if asked and asked not in items:
            return h.answer(500, self.status(500, "InternalError", "unexpected: " + asked))
        h.answer(200, {"kind": "List", "items": items[asked]} if asked else {"resources": []})


trust = s.must("GET", "/api/v1/namespaces/kube-system/configmaps/extension-apiserver-authentication")["data"]
Adapter(IP, *make_certificate(s.dir, "adapter")[1:], trust["requestheader-client-ca-file"], json.loads(trust["requestheader-allowed-names"]))
s.must("POST", CORE + "services", {"metadata": {"name": "adapter"}, "spec": {"type": "ExternalName", "externalName": IP}})
for group, version in VERSIONS.items():
    s.must("POST", REGISTERED, {"metadata": {"name": version + "." + group}, "spec": {
        "group": group, "version": version, "groupPriorityMinimum": 100, "versionPriority": 100, "insecureSkipTLSVerify": True,
        "service": {"namespace": "default", "name": "adapter", "port": 4443}}})

cases = (
    ("a", "ContainerResource", {"name": "memory", "container": "c", "target": {"type": "AverageValue", "averageValue": "10"}}, "pods?labelSelector=app=a"),
    ("b", "Pods", average("rate", 10), "pods/*/rate?labelSelector=app=b&metricLabelSelector="),
    ("c", "Object", average("rate", 10, selector={"matchLabels": {"k": "v"}}) | of("Deployment", "x"), "deployments.apps/x/rate?metricLabelSelector=k=v"),
    ("d", "External", average("depth", 10, selector={"matchLabels": {"k": "v"}}), "depth?labelSelector=k=v"))
for name, kind, source, asked in cases:
    s.deploy(name, "true")
    s.until("there is a pod", lambda: s.pods(name))
    pod = {"name": s.pods(name)[0]["metadata"]["name"]}
    s.patch(CORE + "pods/%s/status" % pod["name"], {"status": {"phase": "Running"}})
    items[asked] = [{"metadata": pod, "containers": [{"name": c, "usage": {"memory": "30"}} for c in "cd"], "describedObject": pod, "value": "30"}]
    s.autoscale(name, kind, source, most=9)
    s.until("a metric of type %s comes from its server" % kind, lambda: s.replicas(name) == 3)

s.patch(DEPLOYMENTS + "/d", {"spec": {"replicas": 0}})
s.until("what is scaled to zero by hand stays there", lambda: s.says("d", "ScalingDisabled"))
s.patch(AUTOSCALERS + "/d", {"spec": {"scaleTargetRef": {"name": "c"}}})
s.until("two autoscalers of the same pods both stand still", lambda: s.says("c", "AmbiguousSelector") and s.says("d", "AmbiguousSelector"))
s.must("DELETE", REGISTERED + "/v1beta1.metrics.k8s.io")
check(s.must("GET", "/apis/metrics.k8s.io/v1beta1/pods")["kind"] == "PodMetricsList", "without its APIService the built-in API is back")
done()
