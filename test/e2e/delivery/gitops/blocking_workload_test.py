#!/usr/bin/env python3
"""A workload that holds the host port of its successor is pruned early, unless it has data that a later wave may take over."""
from applying import config_map, documents, resource
from follower import DEPLOYMENTS, Follower, git, shell
from lib import check, done


def files(name, **pod):
    """Each commit also changes the child in the later wave."""
    children = [resource("skerry.io/v1", "Application", child, metadata={"name": child, "namespace": "default", "annotations": {"skerry.io/wave": wave}},
                         spec={"source": "own", "path": child, "pruneLimit": "100%", "timeout": f"{10 + len(name)}m"}) for child, wave in (("early", "1"), ("late", "2"))]
    pod |= {"terminationGracePeriodSeconds": 0, "containers": [shell("exec sleep 999", ports=[{"containerPort": 80, "hostPort": 8080}])]}
    workload = resource("apps/v1", "Deployment", name, spec={"selector": {"matchLabels": {"app": name}}, "template": {"metadata": {"labels": {"app": name}}, "spec": pod}})
    return {"root/b.yaml": documents(*children), "early/a.yaml": documents(workload), "late/a.yaml": documents(config_map("late"))}


git.commit({"root/a.yaml": documents(config_map("root"))})
s = Follower("--gitops", git.url(), "--gitops-path", "root", node=True)
s.kubectl("create", "rolebinding", "gitops", "--clusterrole=edit", "--serviceaccount=default:default")
s.patch("/api/v1/namespaces/default", {"metadata": {"annotations": {"skerry.io/source-hosts": "127.0.0.1"}}})
s.make("Source", "own", "default", git={"url": git.url()})
s.becomes("a tenant's workload has a host port", "Synced", s.push(files("a")))
s.becomes("a workload without data makes way for its successor", "Synced", s.push(files("bb", volumes=[{"name": "v", "emptyDir": {}}])))

commit = s.push(files("ccc"))
s.becomes("one with an emptyDir needs a confirmation", "Progressing", commit, name="early", ns="default", says="skerry gitops sync --prune default/early")
check(s.get(DEPLOYMENTS + "bb"), "and stays until then")
s.gitops("sync", "--prune", "default/early")
s.becomes("after it, all waves are applied", "Synced", commit)
check(not s.get(DEPLOYMENTS + "bb"), "without the former workload")
done()
