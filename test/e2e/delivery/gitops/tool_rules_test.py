#!/usr/bin/env python3
"""Renamed objects, fields that controllers take over, and where HelmCharts, Flux and Argo CD differ."""
from applying import apply_chart, chart_archive, config_map, deployment, documents, finish_pods, helm_chart, job, resource
from follower import APPS, CORE, DEPLOYMENTS, Follower, git
from lib import SKERRY, check, done, sh

GUARD = job("guard", "Failed", {"argocd.argoproj.io/hook": "PreDelete"})
PLACEHOLDER = resource("v1", "Secret", "serving", data={"key": "", "user": "YQ=="})


def service(name, port):
    return resource("v1", "Service", name, spec={"type": "NodePort", "ports": [{"port": 80, "nodePort": port}]})


def push(path, *objects):
    return s.push({path + ".yaml": documents(*objects)})


def hook(phases, **more):
    return {"helm.sh/hook": phases, **more}


def chart(what, reason, *objects, **spec):
    return s.becomes(what, reason, apply_chart(s, "shop", chart_archive(objects), **spec), name="helm-shop")


git.commit({"own/a.yaml": documents(service("till", 30080), deployment("old", replicas=0)), "own/secret.yaml": documents(PLACEHOLDER)})
s = Follower("--gitops", git.url(), "--gitops-path", "own", "--gitops-kinds", "flux,argo-cd")
runs = finish_pods(s)
s.becomes("an Application is installed", "Synced")
s.patch(CORE + "secrets/serving?fieldManager=operator", {"data": {"key": "Yg==", "user": "Yg=="}})
s.until("drift is repaired, but a filled placeholder stays", lambda: s.get(CORE + "secrets/serving")["data"] == {"key": "Yg==", "user": "YQ=="})

print("renames")
old = deployment("old", replicas=0)
s.becomes("a renamed Service gets the node port", "Synced", push("own/a", service("checkout", 30080), old))
s.becomes("a port moves between Services", "Synced", push("own/a", service("a", 30080), service("checkout", 30081), old))
s.must("POST", CORE + "services", service("foreign", 30082))
s.becomes("somebody else's port is refused", "DryRunFailed", push("own/a", service("b", 30082), old))
s.becomes("a rename fails in a later wave", "RolledBack", push("own/a", service("b", 30080), old, job("check", "Failed", {"skerry.io/wave": "1"})))
s.until("the port goes back", lambda: s.get(CORE + "services/a") and not s.get(CORE + "services/b"))
s.must("POST", "/api/v1/nodes", resource("v1", "Node", "small", status={"allocatable": {"pods": "1", "cpu": "1"}}))
s.becomes("a workload has a pod", "Synced", push("own/a", service("a", 30080), deployment("old", notes={"skerry.io/health": "ignore"})))
s.until("that fills the node", lambda: any(pod["spec"].get("nodeName") for pod in s.get(CORE + "pods?labelSelector=app=old")["items"]))
huge = deployment("huge")
huge["spec"]["template"]["spec"]["containers"][0]["resources"] = {"requests": {"cpu": "2"}}
s.becomes("it is renamed and finds no node", "Progressing", push("own/a", huge), says="cannot be scheduled")
check(s.get(DEPLOYMENTS + "old"), "deleting the old one would not help")
push("own/a", deployment("new"))
s.until("where it would, the old one is deleted", lambda: not s.get(DEPLOYMENTS + "old"))
check(s.get(CORE + "services/a"), "other objects are not pruned before it is healthy")

print("a HelmChart follows the rollback of the Application that defines it")
hooks = [config_map("up", notes=hook("pre-upgrade")), config_map("down", notes=hook("pre-rollback"))]
good = helm_chart("inner", chart_archive([config_map("inner", "{{ .Release.Revision }}"), *hooks]))
s.becomes("it is installed", "Synced", push("own/a", good))
s.becomes("with its chart", "Synced", name="helm-inner")
push("own/a", helm_chart("inner", chart_archive([config_map("inner", "2"), config_map("added"), job("hangs", "Pending", hook("post-upgrade"))])))
s.until("an upgrade hangs in a hook", lambda: "hangs" in runs)
s.patch(APPS + "gitops", {"spec": {"timeout": "1s"}})
s.until("it is rolled back to the stored objects", lambda: s.value("inner") == "1" and not s.value("added"))
check(s.value("down") and not s.value("up"), "with its rollback hooks")
s.becomes("the commit is reverted", "Synced", push("own/a", good))

print("HelmChart")
autoscaler = resource("autoscaling/v2", "HorizontalPodAutoscaler", "web", spec={
    "minReplicas": 1, "maxReplicas": 5, "scaleTargetRef": {"apiVersion": "apps/v1", "kind": "Deployment", "name": "web"}})
chart("pods are not waited for, but reported", "Unhealthy", deployment("web", replicas=3), config_map("after", notes=hook("post-install")))
check(s.value("after"), "the post-install hook has run")
chart("an autoscaler takes over the replicas", "Unhealthy", deployment("web"), autoscaler)
check(s.get(DEPLOYMENTS + "web")["spec"]["replicas"] == 3, "which are not reset")
chart("the autoscaler is removed", "Unhealthy", deployment("web", replicas=2))
check(s.get(DEPLOYMENTS + "web")["spec"]["replicas"] == 2, "and the chart sets them again")
chart("an immutable object", "Synced", config_map("fixed", immutable=True))
chart("changes after a hook", "Progressing", config_map("fixed", "2"), job("remove", notes=hook("pre-upgrade"), suspend=True))
s.must("DELETE", CORE + "configmaps/fixed")
s.until("that deletes it", lambda: s.get("/apis/batch/v1/namespaces/default/jobs/remove"))
s.patch("/apis/batch/v1/namespaces/default/jobs/remove", {"spec": {"suspend": False}})
s.becomes("the upgrade succeeds", "Synced", name="helm-shop")
s.patch(CORE + "configmaps/fixed", {"data": {"value": "edited"}})
s.becomes("drift is only reported", "Drifted", name="helm-shop")
s.patch(APPS + "helm-shop/status", {"status": {"progress": {"tool": None}}})
chart("one that an earlier version installed rolls back for unready pods", "RolledBack", deployment("web"), timeout="1s")
chart("also after its hooks", "RolledBack", deployment("web"), config_map("late", notes=hook("post-upgrade")), timeout="1s")
check(s.value("late") and s.value("fixed"), "which do not wait for the pods")

print("Flux")
push("flux/a", config_map("former"))
FLUX = "/apis/%s.toolkit.fluxcd.io/v1/namespaces/default/"
s.must("POST", FLUX % "source" + "gitrepositories", resource("source.toolkit.fluxcd.io/v1", "GitRepository", "repo", spec={
    "url": git.url(), "ref": {"branch": "main"}, "interval": "1h"}))
s.must("POST", FLUX % "kustomize" + "kustomizations", resource("kustomize.toolkit.fluxcd.io/v1", "Kustomization", "a", spec={
    "sourceRef": {"kind": "GitRepository", "name": "repo"}, "path": "flux", "targetNamespace": "default", "prune": True, "wait": True, "interval": "1h"}))
s.becomes("a Kustomization", "Synced", name="ks.default.a")
push("flux/a", deployment("unready"))
s.until("prunes before its health checks", lambda: not s.value("former"))
s.patch(FLUX % "kustomize" + "kustomizations/a", {"spec": {"wait": False}})
check(s.becomes("without them it is ready", "Synced", name="ks.default.a")["health"] == "Progressing", "but not healthy")

print("Argo CD")
ARGO = "/apis/argoproj.io/v1alpha1/namespaces/argocd/applications/"
push("argo/a", config_map("argo"), job("flaky", "Failed", {"argocd.argoproj.io/hook": "PreSync"}), job("alarm", notes={"argocd.argoproj.io/hook": "SyncFail"}))
s.admin("POST", "/api/v1/namespaces", {"metadata": {"name": "argocd"}})
s.must("POST", ARGO, resource("argoproj.io/v1alpha1", "Application", "a", metadata={"name": "a", "finalizers": ["resources-finalizer.argocd.argoproj.io"]}, spec={
    "project": "default", "destination": {"name": "in-cluster", "namespace": "default"}, "source": {"repoURL": git.url(), "path": "argo"},
    "syncPolicy": {"automated": {}, "retry": {"limit": 2, "backoff": {"duration": "1", "factor": 1}}}}))
s.until("a failed sync is retried, each time with its SyncFail hook", lambda: runs[-6:] == ["flaky", "alarm"] * 3)
s.until("and the retries are counted", lambda: s.get(ARGO + "a")["status"]["operationState"].get("retryCount") == 2)
check("retryAt" not in s.get(APPS + "argo-a")["status"]["progress"] and not s.value("argo"), "up to the limit")
s.becomes("a correction ends the failure", "Synced", push("argo/a", config_map("argo"), config_map("data"), GUARD), name="argo-a")
s.becomes("Flux shares an equal object with it", "Synced", push("flux/a", config_map("argo")), name="ks.default.a")
s.becomes("and reports a different one", "SharedObject", push("flux/a", config_map("argo", "2")), name="ks.default.a", says="kube-system/argo-a")
s.patch(FLUX % "kustomize" + "kustomizations/a", {"spec": {"prune": False}})
s.until("pruning is disabled", lambda: not s.get(APPS + "ks.default.a")["spec"]["prune"])
s.becomes("an object is added", "Synced", push("flux/a", config_map("orphan")), name="ks.default.a")
status = s.becomes("and removed", "Synced", push("flux/a", config_map("last")), name="ks.default.a")
check(s.value("orphan") and [one["name"] for one in status["objects"]] == ["last"], "it stays, and leaves the inventory")
s.patch(ARGO + "a", {"spec": {"syncPolicy": {"retry": {"backoff": {"duration": "soon"}}}}})
s.until("an invalid backoff is named", lambda: "retry.backoff.duration" in str(s.get(ARGO + "a")["status"]))
s.patch(ARGO + "a", {"spec": {"syncPolicy": {"retry": None}}})
s.until("without a policy there are five retries", lambda: s.get(APPS + "argo-a")["spec"]["retry"]["limit"] == 5)
s.must("DELETE", ARGO + "a")
s.becomes("a failed PreDelete hook blocks the deletion", "Deleting", name="argo-a", says="skerry gitops sync kube-system/argo-a")
sh(SKERRY, "gitops", "sync", "kube-system/argo-a", "--data-dir", s.dir + "/data", "--config", s.dir + "/config.yaml", "--timeout", "5s", check=False)
s.until("a sync runs it again", lambda: runs.count("guard") == 2)
s.must("DELETE", APPS + "argo-a?propagationPolicy=Orphan")
s.until("orphaning ends the deletion", lambda: not s.get(ARGO + "a"))
check(s.value("data"), "and the objects stay")

# These ConfigMaps stand for an Application whose controller is slow, and for any other object.
MAPS = "/api/v1/namespaces/default/configmaps/"
for name, finalizers in ("slow", ["skerry.io/application"]), ("other", []):
    s.must("POST", MAPS, {"metadata": {"name": name, "finalizers": finalizers}})
    s.must("DELETE", MAPS + name + "?propagationPolicy=Orphan")
s.until("the garbage collector has run", lambda: not s.get(MAPS + "other"))
check("orphan" in s.get(MAPS + "slow")["metadata"]["finalizers"], "and has left the request to orphan for GitOps to read")
done()
