#!/usr/bin/env python3
"""Flux's disableWaitForJobs, and the sync options with which Argo CD runs a plain Job at every sync."""
from applying import config_map, create, documents, finish_pods, job
from follower import APPS, CORE, Follower, git
from lib import check, done

OPTIONS = "argocd.argoproj.io/sync-options"


def end_pod(name, phase):
    pods = s.until(f"the Job {name} has a pod", lambda: s.get(CORE + "pods?labelSelector=job-name=" + name)["items"])
    s.patch(CORE + f"pods/{pods[0]['metadata']['name']}/status", {"status": {"phase": phase}})


def argo_files(value, *more):
    return {"argo/a.yaml": documents(config_map("version", value), job("check", notes={"argocd.argoproj.io/hook": "PreSync"}),
                                     job("always", notes={OPTIONS: "Force=true,Replace=true"}), job("once", notes={OPTIONS: "Force=true"}), *more)}


git.commit({"chart/Chart.yaml": "{apiVersion: v2, name: till, version: 1.0.0}", "chart/templates/a.yaml": documents(job("seed", "Pending")), **argo_files("1")})
s = Follower("--gitops-kinds", "flux,argo-cd")
runs = finish_pods(s)
create(s, "GitRepository", "work", url=git.url(), ref={"branch": "main"})
create(s, "HelmRelease", "till", chart={"spec": {"chart": "./chart", "sourceRef": {"kind": "GitRepository", "name": "work"}, "reconcileStrategy": "Revision"}},
       upgrade={"disableWaitForJobs": True, "remediation": {"retries": 1}})
s.becomes("an installation waits for its Job", "Progressing", name="hr.default.till", says="Job default/seed")
end_pod("seed", "Succeeded")
s.becomes("until that completes", "Synced", name="hr.default.till")
commit = s.push({"chart/templates/b.yaml": documents(job("copy", "Pending"))})
status = s.becomes("an upgrade with disableWaitForJobs does not", "Synced", commit, "hr.default.till", says="Job default/copy")
check(status["health"] == "Progressing", f"but the Job counts for its health: {status['health']}")
end_pod("copy", "Failed")
s.until("and so does the Job's failure", lambda: s.get(APPS + "hr.default.till")["status"]["health"] == "Degraded")
check(s.get(APPS + "hr.default.till")["status"]["progress"]["occasion"] == "upgrade", "which rolls nothing back")

s.namespace("argocd")
create(s, "Application", "shop", "argocd", source={"repoURL": git.url(), "path": "argo"}, syncPolicy={"automated": {"selfHeal": True}},
       destination={"name": "in-cluster", "namespace": "default"})


def settles(what, commit=""):
    s.becomes(what, "Synced", commit, "argo-shop", says="applied and healthy")
    return runs.count("always"), runs.count("once")


check(settles("the Application is installed") == (1, 1), f"each Job has run: {runs}")
check(settles("a commit changes a ConfigMap", s.push(argo_files("2"))) == (2, 1), f"only the Job with Force and Replace has run again: {runs}")
check(settles("a commit changes other files", s.push({"README.md": "unrelated"})) == (2, 1), f"which is no sync: {runs}")
s.stop()
s.start()
runs = finish_pods(s)
check(settles("Skerry restarts", s.push({"README.md": "later"})) == (0, 0), f"and that is none either: {runs}")
done()
