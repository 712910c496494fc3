#!/usr/bin/env python3
"""Replicas are left to a ScaledObject only while it is carried out, and a VerticalPodAutoscaler that is refused is reported."""
from applying import documents, resource
from follower import Follower, git

from lib import check, done
from lib.workloads import replicas_of, workload

OBJECTS = "/apis/keda.sh/v1alpha1/namespaces/default/scaledobjects/"


def files(*objects):
    return {"root/a.yaml": documents(*({**one, "metadata": {**one["metadata"], "namespace": "default"}} for one in objects))}


till = {**resource("apps/v1", "Deployment", "till"), "spec": workload("till")["spec"]}
commit = git.commit(files(till))
s = Follower("--gitops", git.url(), "--gitops-path", "root", node=True)
s.becomes("the workload runs", "Synced", commit)
s.must("POST", OBJECTS, resource("keda.sh/v1alpha1", "ScaledObject", "till", {"autoscaling.keda.sh/paused-replicas": "0"},
                                 spec={"scaleTargetRef": {"name": "till"}, "triggers": [], "pollingInterval": 3600}))
s.until("a pause stops it", lambda: replicas_of(s, "till") == 0)
check(s.gitops("sync")[0] == 0 and replicas_of(s, "till") == 0, "a sync leaves it stopped")

s.must("DELETE", OBJECTS + "till")
s.until("after its deletion the manifest applies again", lambda: replicas_of(s, "till") == 1)

unsized = {**till, "spec": {key: value for key, value in till["spec"].items() if key != "replicas"}}
spec = {"scaleTargetRef": {"name": "till"}, "triggers": [{"type": "kafka", "metadata": {}}], "pollingInterval": 1}
refused = resource("keda.sh/v1alpha1", "ScaledObject", "till", spec=spec)


def pause_at(replicas, deployment):
    commit = s.push(files(deployment, resource("keda.sh/v1alpha1", "ScaledObject", "till", {"autoscaling.keda.sh/paused-replicas": str(replicas)}, spec=spec)))
    s.until(f"a ScaledObject of the release scales to {replicas}", lambda: replicas_of(s, "till") == replicas)
    s.becomes("which is not drift", "Synced", commit)


pause_at(0, unsized)
commit = s.push(files(unsized))
s.until("when it is pruned, a manifest without replicas gets one pod", lambda: not s.get(OBJECTS + "till") and replicas_of(s, "till") == 1)
s.becomes("and is healthy", "Synced", commit)

pause_at(2, unsized)
s.push(files(unsized, refused))
s.until("a refusal is reported", lambda: "is not supported" in s.gitops("status")[1])
check(replicas_of(s, "till") == 2, "and does not shrink a workload whose manifest has no replicas")
commit = s.push(files(till, refused))
s.until("a manifest with fewer replicas is applied", lambda: commit in s.get("/apis/skerry.io/v1/namespaces/kube-system/applications/gitops")["status"]["appliedRevision"])
check(replicas_of(s, "till") == 2, "and does not shrink it either")
s.push(files({**till, "spec": {**till["spec"], "replicas": 3}}, refused))
s.until("but it grows to the replicas of a manifest", lambda: replicas_of(s, "till") == 3)

s.push(files(till, resource("autoscaling.k8s.io/v1", "VerticalPodAutoscaler", "till", spec={
    "targetRef": {"kind": "Deployment", "name": "till"}, "recommenders": [{"name": "other"}]})))
s.until("the Application names the refused field", lambda: "spec.recommenders" in s.kubectl("get", "applications", "-A", "-o", "json"))
done()
