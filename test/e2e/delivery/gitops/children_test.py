#!/usr/bin/env python3
"""On one cluster, a child waits for its definition without a deadlock, and follows the rollback of its parent."""
from applying import config_map, documents, finish_pods, job, resource
from follower import APPS, CORE, OWN, Follower, git
from lib import check, done

INVALID = resource("v1", "Service", "no-ports")


def child(name, **spec):
    return resource("skerry.io/v1", "Application", name, metadata={"name": name, "namespace": "kube-system"},
                    spec={"source": "gitops", "path": name, "targetNamespace": "default", **spec})


def files(text, *more, hook=True, **spec):
    """The child's object shows the commit of its files, then that of its definition."""
    hooks = [config_map("hook", text, {"helm.sh/hook": "pre-upgrade"})] if hook else []
    return {"root/a.yaml": documents(child("till", variables={"text": text}, **spec), *more), "till/a.yaml": documents(config_map("till", text + " ${text}"), *hooks)}


def shows(what, text):
    s.until(what, lambda: s.value("till") == text)
    return s.becomes("and is synced", "Synced", name="till")["progress"]["run"]


git.commit(files("a"))
s = Follower("--gitops", git.url(), "--gitops-path", "root")
finish_pods(s)
shows("the child is installed", "a a")
s.push(files("b", job("slow", notes={"helm.sh/hook": "pre-upgrade"})))
check(shows("its files and its definition change", "b b") == 2, "in one run")

s.becomes("the parent fails, so a hook is held", "DependencyNotReady", s.push(files("c", INVALID)), name="till", says="skerry gitops sync --prune kube-system/till")
check(s.value("hook") == "b", "it has not run")
check(s.gitops("sync", "--prune", "kube-system/till")[0] == 0 and s.value("hook") == "c", "until that is confirmed")
s.push(files("d", INVALID, hook=False))
shows("a revision without hooks or deletions is not held", "d b")
s.gitops("suspend", "gitops")
s.push(files("e"))
shows("a suspended parent is not waited for", "e b")
s.gitops("resume", "gitops")
shows("it is resumed", "e e")
s.patch(APPS + "gitops", {"spec": {"dependsOn": ["till"]}})
s.push(files("f"))
shows("nor is a parent that waits for the child", "f f")
s.patch(APPS + "gitops", {"spec": {"dependsOn": None}})

moved = files("moved", job("slow", notes={"helm.sh/hook": "pre-upgrade"}, suspend=True), path="moved")
s.becomes("a child whose path is gone waits for its new one", "Progressing", s.push(moved | {"moved/a.yaml": moved["till/a.yaml"], "till/a.yaml": None}),
          name="till", says="has not applied its change")
SLOW = "/apis/batch/v1/namespaces/default/jobs/slow"
s.until("while the parent runs a hook", lambda: s.get(SLOW).get("spec", {}).get("suspend"))
s.patch(SLOW, {"spec": {"suspend": False}})
shows("it gets the path", "moved moved")
check("RenderFailed" not in s.kubectl("get", "events", "-n", "kube-system"), "without having reported a failure")

s.make("Source", "second", git={"url": git.url()}, interval="1h")
s.becomes("the child gets its own Source", "Synced", s.push(files("g", source="second")))
for text, source in ("h", "second"), ("i", "gitops"):
    before = s.get(APPS + "till")["status"]["progress"]["run"]
    commit = git.commit(files(text, source="second"))
    s.patch(OWN % "kube-system" + "sources/" + source, {"metadata": {"annotations": {"skerry.io/sync": commit}}})
    check(shows(f"only the Source {source} is polled", f"{text} {text}") == before + 1, "the other is fetched before the child applies anything")
    s.becomes("the parent is healthy", "Synced", commit)

s.must("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", resource("apiextensions.k8s.io/v1", "CustomResourceDefinition", "databases.shop.example", spec={
    "group": "shop.example", "scope": "Namespaced", "names": {"kind": "Database", "plural": "databases"},
    "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object"}}}]}))
s.push({"root/b.yaml": documents(child("new", deletionPolicy="Orphan"), job("check", "Failed", {"skerry.io/wave": "1"})),
        "new/a.yaml": documents(config_map("new"), resource("shop.example/v1", "Database", "orders"))})
s.becomes("a parent's own rollback reports a custom resource of an orphaning child", "RolledBack", says="Database default/orders stays")
check(not s.value("new"), "and deletes the rest")
s.becomes("the corrected commit brings the child back", "Synced", s.push({"root/b.yaml": documents(child("new", deletionPolicy="Orphan"))}))
check(s.value("new"), "with its objects")

held = config_map("held")
held["metadata"]["finalizers"] = ["shop.example/operator"]
for timeout in "1h", "2s":
    s.push({"root/c.yaml": documents(child("slow", deletionPolicy="Orphan", timeout=timeout), job("check", "Failed", {"skerry.io/wave": "1"})),
            "slow/a.yaml": documents(config_map("operator", notes={"skerry.io/wave": "-1"}), held, config_map("uninstalled", notes={"helm.sh/hook": "pre-delete"}))})
    if timeout == "1h":
        s.becomes("a rollback waits for a finalizer", "Deleting", name="slow", says="ConfigMap default/held")
    else:
        s.becomes("but only for the child's timeout", "RolledBack", says="its finalizers have not finished")
    s.push({"root/c.yaml": None})
    s.until("the next commit ends the rollback", lambda: not s.get(APPS + "slow"))
    check(bool(s.value("operator")) == (timeout == "1h") and not s.value("uninstalled"), "earlier waves are deleted last, and nothing is uninstalled afterwards")
    s.patch(CORE + "configmaps/held", {"metadata": {"finalizers": None}})
    s.admin("DELETE", CORE + "configmaps/operator")
    s.becomes("the parent recovers", "Synced")

s.make("Application", "blind", "default", source="-", waitFor=[{"apiVersion": "v1", "kind": "ConfigMap", "name": "new"}])
check(s.becomes("an object cannot be read", "Unhealthy", name="blind", ns="default")["health"] == "Unknown", "so its health is Unknown")
done()
