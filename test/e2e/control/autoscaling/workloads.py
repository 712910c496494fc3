"""Deployments and their autoscalers, for the tests of this folder."""
import os, sys
sys.path.insert(1, os.path.dirname(os.path.abspath(__file__)) + "/../../security")
from lib import *
from pods import shell

CORE = "/api/v1/namespaces/default/"
DEPLOYMENTS = "/apis/apps/v1/namespaces/default/deployments"
AUTOSCALERS = "/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers"


class Cluster(Server):
    def __init__(self, *flags, node=True):
        super().__init__("--horizontal-pod-autoscaler-sync-period=250ms", *flags, node=node)

    def explain(self):
        return self.kubectl("describe", "hpa", check=False) + super().explain()

    def deploy(self, name, script, replicas=1, notes=None, pod_notes=None, **container):
        self.must("POST", DEPLOYMENTS, {"metadata": {"name": name, "annotations": notes}, "spec": {
            "replicas": replicas, "selector": {"matchLabels": {"app": name}}, "template": {
                "metadata": {"labels": {"app": name}, "annotations": pod_notes},
                "spec": {"terminationGracePeriodSeconds": 1, "containers": [shell(script, **container)]}}}})

    def autoscale(self, name, kind, source, least=1, most=3, window=0):
        self.must("POST", AUTOSCALERS, {"metadata": {"name": name}, "spec": {
            "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": name}, "minReplicas": least, "maxReplicas": most,
            "metrics": [{"type": kind, kind[0].lower() + kind[1:]: source}], "behavior": {"scaleDown": {
                "stabilizationWindowSeconds": window, "policies": [{"type": "Pods", "value": 100, "periodSeconds": 1}]}}}})

    def replicas(self, name):
        return self.must("GET", DEPLOYMENTS + "/" + name)["spec"]["replicas"]

    def pods(self, name):
        return self.must("GET", CORE + "pods?labelSelector=app=" + name)["items"]

    def says(self, name, words):
        """Does that stand in the autoscaler's status?"""
        return words in json.dumps(self.must("GET", AUTOSCALERS + "/" + name).get("status"))

    def told(self, words):
        return any(words in event["message"] for event in self.must("GET", CORE + "events")["items"])


def average(name, value, **more):
    return {"metric": {"name": name, **more}, "target": {"type": "AverageValue", "averageValue": str(value)}}


def of(kind, name):
    return {"describedObject": {"apiVersion": "v1" if kind == "Service" else "apps/v1", "kind": kind, "name": name}}
