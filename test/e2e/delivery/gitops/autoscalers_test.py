#!/usr/bin/env python3
"""The replicas of a paused ScaledObject are not drift, and a VerticalPodAutoscaler that is refused is reported."""
from applying import documents, resource
from follower import Follower, git

from lib import check, done
from lib.workloads import replicas_of, workload

OBJECTS = "/apis/keda.sh/v1alpha1/namespaces/default/scaledobjects/"


def files(*objects):
    return {"root/a.yaml": documents(*({**one, "metadata": {"name": "till", "namespace": "default"}} for one in objects))}


till = {**resource("apps/v1", "Deployment", "till"), "spec": workload("till")["spec"]}
commit = git.commit(files(till))
s = Follower("--gitops", git.url(), "--gitops-path", "root", node=True)
s.becomes("the workload runs", "Synced", commit)
s.must("POST", OBJECTS, resource("keda.sh/v1alpha1", "ScaledObject", "till", {"autoscaling.keda.sh/paused-replicas": "0"},
                                 spec={"scaleTargetRef": {"name": "till"}, "triggers": [], "pollingInterval": 3600}))
s.until("a pause stops it", lambda: replicas_of(s, "till") == 0)
check(s.gitops("sync")[0] == 0 and replicas_of(s, "till") == 0, "a sync leaves it stopped")

s.push(files(till, resource("autoscaling.k8s.io/v1", "VerticalPodAutoscaler", "till", spec={
    "targetRef": {"kind": "Deployment", "name": "till"}, "recommenders": [{"name": "other"}]})))
s.until("the Application names the refused field", lambda: "spec.recommenders" in s.kubectl("get", "applications", "-A", "-o", "json"))
done()
