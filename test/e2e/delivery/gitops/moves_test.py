#!/usr/bin/env python3
"""A repository is rearranged: nothing that it still has is deleted on the way, and nobody waits for ever."""
from follower import *


def child(name, path, **spec):
    return manifest("skerry.io/v1", "Application", name, ns="kube-system", spec={"source": "gitops", "path": path, "targetNamespace": "default", **spec})


def uids():
    return [s.get(CORE + "configmaps/" + name).get("metadata", {}).get("uid") for name in "wxyz"]


def rearrange(what, files, *names):
    commit = s.push(files)
    for name in *names, "gitops":
        s.becomes("%s: %s follows" % (what, name), "Synced", commit, name)
    s.until("no other is left", lambda: len(s.get(APPS)["items"]) == len(names) + 1)
    check(uids() == first, "and the objects are the same ones")


git.commit({"root/a.yaml": child("a", "a"), "root/b.yaml": child("b", "b"), "a/all.yaml": config("w") + config("x") + config("y"), "b/all.yaml": config("z"),
            "b/hook.yaml": config("farewell", notes={"helm.sh/hook": "pre-delete"})})
s = Follower("--gitops", git.url(), "--gitops-path", "root")
s.becomes("an Application of Applications", "Synced")
first = uids()
rearrange("a move", {"a/all.yaml": config("w") + config("x"), "b/all.yaml": config("y") + config("z")}, "a", "b")
rearrange("a swap", {"a/all.yaml": config("w") + config("y"), "b/all.yaml": config("x") + config("z")}, "a", "b")
rearrange("a split", {"root/a.yaml": child("a", "a", dependsOn=["c"]) + child("c", "c"), "a/all.yaml": config("y"), "c/all.yaml": config("w")}, "a", "b", "c")
rearrange("a new name", {"root/b.yaml": child("d", "b")}, "a", "c", "d")
check(not s.value("farewell"), "which uninstalls nothing")

guarded = config("flux").replace('"name"', '"labels": {"kustomize.toolkit.fluxcd.io/prune": "disabled"}, "name"')
guarded += config("argo", notes={"argocd.argoproj.io/sync-options": "Delete=confirm"})
s.becomes("objects with Flux's and Argo CD's guards", "Synced", s.push({"b/guarded.yaml": guarded}), "d")
s.push({"root/b.yaml": None})
s.until("what nobody wants is uninstalled", lambda: not s.get(APPS + "d") and s.value("farewell") and not s.value("x"))
check(s.value("flux") and s.value("argo"), "but for those")
done()
