#!/usr/bin/env python3
"""A commit that changes only a ConfigMap is healthy when its workload has restarted with it, and not before."""
from applying import config_map, documents, resource
from follower import DEPLOYMENTS, Follower, git, shell

from lib import check, done
from lib.workloads import events

PAUSE = "deployment.reloader.stakater.com/pause-period"


def files(value, **pod_fields):
    pod = {"terminationGracePeriodSeconds": 0, "containers": [shell("exec sleep 999", envFrom=[{"configMapRef": {"name": "prices"}}])],
           **pod_fields}
    workload = resource("apps/v1", "Deployment", "till", {"reloader.stakater.com/auto": "true", "skerry.io/reload-state": "{}"}, spec={
        "selector": {"matchLabels": {"app": "till"}}, "template": {"metadata": {"labels": {"app": "till"}}, "spec": pod}})
    objects = [config_map("prices", value), workload]
    for one in objects:
        one["metadata"]["namespace"] = "default"
    return {"root/a.yaml": documents(*objects)}


def state():
    return s.get(DEPLOYMENTS + "till")["metadata"]["annotations"].get("skerry.io/reload-state", "")


commit = git.commit(files("1"))
s = Follower("--gitops", git.url(), "--gitops-path", "root", node=True)
s.becomes("the workload runs", "Synced", commit)
s.kubectl("annotate", "deployment", "till", PAUSE + "=1h")
commit = s.push(files("2"))
s.becomes("the commit waits for the restart", "Progressing", commit, says="configmap/prices has changed")
s.kubectl("annotate", "deployment", "till", PAUSE + "-")
s.becomes("and is healthy after it", "Synced", commit)
s.gitops("sync")
check(s.get(DEPLOYMENTS + "till")["metadata"]["annotations"]["deployment.kubernetes.io/revision"] == "2", "the restart is not reverted as drift")
s.until("there was one restart", lambda: len(events(s, "Reloaded")) == 1)

s.kubectl("annotate", "deployment", "till", PAUSE + "=1h")
s.becomes("another restart is due", "Progressing", s.push(files("3")), says="configmap/prices has changed")
s.kubectl("annotate", "deployment", "till", "skerry.io/reload-state-")
s.until("and the controller has run since", lambda: "configmap/prices" in state())
s.push(files("3", nodeSelector={"nowhere": "true"}))
s.until("a rollout that gets stuck takes its place", lambda: "replaced" in state())
commit = s.push(files("3"))
s.becomes("after its revert, the restart is due again", "Progressing", commit, says="configmap/prices has changed")
s.kubectl("annotate", "deployment", "till", PAUSE + "-")
s.becomes("and is made", "Synced", commit)
s.until("with a new revision", lambda: s.get(DEPLOYMENTS + "till")["metadata"]["annotations"]["deployment.kubernetes.io/revision"] == "5")
done()
