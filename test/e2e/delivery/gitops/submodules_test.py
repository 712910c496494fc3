#!/usr/bin/env python3
"""Git submodules under --gitops, Flux, Argo CD and remote bases, with the rules for hosts and credentials."""
import base64
import pathlib

from follower import OWN, Follower, config, git, manifest
from git_server import GitServer
from lib import SKERRY, check, done, sh, temp_dir

other = GitServer(temp_dir(), "127.0.0.2")
SOURCE = OWN % "kube-system" + "sources/gitops"
CLAIMS = "/api/v1/namespaces/default/persistentvolumeclaims/"


def claim(name):
    return manifest("v1", "PersistentVolumeClaim", name, {"skerry.io/prune": "true", "skerry.io/health": "ignore"}, "default",
                    spec={"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}})


def link(repo, path, url, commit, more=""):
    """Stages the repository's only submodule, and returns the files to commit with it."""
    pathlib.Path(git.folder(repo), path).mkdir(parents=True, exist_ok=True)
    git.git("update-index", "--add", "--cacheinfo", f"160000,{commit},{path}", repo=repo)
    return {".gitmodules": f'[submodule "one"]\n\tpath = {path}\n\turl = {url}\n{more}'}


def fails(what, path, says):
    s.until(what, lambda: any(c["status"] == "False" and says in c["message"] for c in s.get(path).get("status", {}).get("conditions", [])))


def flux(name, **spec):
    return (manifest("source.toolkit.fluxcd.io/v1", "GitRepository", name, ns="kube-system",
                     spec={"url": git.url("common"), "ref": {"branch": "main"}, "secretRef": {"name": "gitops-credentials"}, **spec})
            + manifest("kustomize.toolkit.fluxcd.io/v1", "Kustomization", name, ns="kube-system",
                       spec={"sourceRef": {"kind": "GitRepository", "name": name}, "targetNamespace": "default", "namePrefix": name + "-"}))


inner = other.commit({"inner.yaml": config("inner", "pinned")})
other.commit({"inner.yaml": config("inner", "newer")})
common = git.commit({"common.yaml": config("common"), **link("common", "inner", other.url(), inner)}, repo="common")
git.commit(link("repo", "site/common", "../common.git", common))
git.authorization = "Basic " + base64.b64encode(b"git:token").decode()
token = pathlib.Path(temp_dir(), "token")
token.write_text("token")
s = Follower("--gitops", git.url(), "--gitops-path", "site", "--gitops-token-file", str(token))
s.becomes("--gitops applies a repository with submodules", "Synced")
check(s.value("common") and s.value("inner") == "pinned", "relative and nested submodules have the recorded commits")
check(other.requests and not any("Authorization" in one["headers"] for one in other.requests), "another server gets no credentials")

other.requests.clear()
common = git.commit({"common.yaml": config("common", "2")}, repo="common")
s.becomes("a submodule is updated", "Synced", s.push(link("repo", "site/common", "../common.git", common)))
check(s.value("common") == "2" and not other.requests, "and an unchanged one is not fetched again")
s.push({".gitmodules": ""})
fails("a submodule that has lost its entry is an error", SOURCE, "no longer has an entry")
check(s.value("common") == "2", "and its objects stay")
s.becomes("the entry is put back", "Synced", s.push(link("repo", "site/common", "../common.git", common)))

git.commit({"kustomization.yaml": "resources: [inner/inner.yaml]", **link("base", "inner", other.url(), inner)}, repo="base")
git.commit({"kustomization.yaml": "resources: [a.yaml]", "a.yaml": config("a"), **link("broken", "inner", "../gone.git", inner)}, repo="broken")
s.push({"site/tools.yaml": flux("with", recurseSubmodules=True) + flux("without") + manifest("argoproj.io/v1alpha1", "Application", "inner", ns="argocd", spec={
            "project": "default", "source": {"repoURL": git.url(), "path": "site/common/inner"}, "syncPolicy": {"automated": {}},
            "destination": {"name": "in-cluster", "namespace": "kube-public"}}),
        "overlay/kustomization.yaml": f"namePrefix: base-\nresources:\n- {git.url('base')}\n- {git.url('broken')}?submodules=false\n"})
s.make("Application", "overlay", source="gitops", path="overlay", targetNamespace="default")
s.until("a GitRepository has submodules with recurseSubmodules", lambda: s.value("with-inner"))
s.becomes("one without it is applied", "Synced", name="ks.kube-system.without")
check(s.value("without-common") and not s.value("without-inner"), "and has none")
s.until("an Argo CD Application has them", lambda: s.value("inner", "kube-public"))
s.until("a remote base has them unless its URL says otherwise", lambda: s.value("base-inner") and s.value("base-a"))
check(not any(one["path"] == "/base.git" for one in git.requests), "and is not first downloaded as a file")

late = git.commit({"late.yaml": config("late"), "claim.yaml": claim("moves")}, repo="hidden")
git.commit({"app/a.yaml": config("app"), "app/kustomization.yaml": "resources: [a.yaml]", "linked/a.yaml": config("moved"),
            "all/a.yaml": config("scanned"), "all/b.yaml": config("stays")}, repo="partial")
s.make("Source", "partial", git={"url": git.url("partial"), "submodules": True}, secretRef={"name": "gitops-credentials"}, interval="1s")
for name in ("app", "linked", "all"):
    s.make("Application", name, source="partial", path=name, targetNamespace="kube-system" if name == "all" else "default", pruneLimit="100%")
    s.becomes(name + " is applied", "Synced", name=name)
pathlib.Path(git.folder("partial"), "linked/late.yaml").symlink_to("../all/sub/late.yaml")
commit = git.commit({"linked/a.yaml": None, "linked/b.yaml": config("b"), "all/a.yaml": None, **link("partial", "all/sub", "../late.git", late)}, repo="partial")
s.becomes("an unreachable submodule does not stop an Application that does not need it", "Synced", commit, "app")
for name in ("linked", "all"):
    status = s.becomes(name + " may have moved objects into it", "PruneDeferred", commit, name, says="submodule all/sub@")
    check("left out submodule all/sub: " in str(status["notes"]), "and reports what it has left out")
check(s.value("moved") and s.value("scanned", "kube-system") and s.value("b"), "the rest is applied, without pruning")
s.gitops("sync", "--prune", "kube-system/linked")
s.until("the remedy prunes", lambda: not s.value("moved"))
s.becomes("and ends the wait", "Synced", commit, "linked")
git.commit({"linked/b.yaml": config("c")}, repo="partial")
s.until("later removals do not wait for the same submodule", lambda: s.value("c") and not s.value("b"))
check(s.value("scanned", "kube-system"), "but an unconfirmed one still does")
s.make("Source", "new", git={"url": git.url("partial"), "submodules": True}, secretRef={"name": "gitops-credentials"})
s.make("Application", "new", source="new", path="all", targetNamespace="kube-public")
s.becomes("a new Source is applied without the submodule", "Synced", name="new")
check(s.value("stays", "kube-public"), "and has the other objects")
check("lacks a Git submodule" in sh(SKERRY, "status", *s.own, "--config", "/dev/null", check=False).stdout, "skerry status reports it")
s.patch(OWN % "kube-system" + "applications/app", {"spec": {"path": "all"}})
s.becomes("a new path that leads to the submodule defers pruning too", "PruneDeferred", name="app")
s.patch(OWN % "kube-system" + "applications/app", {"spec": {"path": "app"}})
s.becomes("and the old one does not", "Synced", name="app")

git.commit({"data/a.yaml": claim("moves") + claim("goes") + config("plain"), "data/b.yaml": config("rest"), "whole/a.yaml": claim("whole")}, repo="partial")
for name in ("data", "whole"):
    s.make("Application", name, source="partial", path=name, targetNamespace="default", pruneLimit="100%")
    s.until(name + " has its claims", lambda name=name: s.get(CLAIMS + ("moves" if name == "data" else name)))
s.becomes("all are applied", "Synced", name="data")
commit = s.push({"data/a.yaml": claim("moves")}, repo="partial")
s.becomes("data may have moved to the submodule that another Application has long lacked", "PruneDeferred", commit, "data", says="lacks the submodule all/sub")
check(s.get(CLAIMS + "goes") and not s.value("plain"), "only what holds no data is pruned")
s.gitops("sync", "--prune", "kube-system/data")
s.until("the remedy prunes the rest", lambda: not s.get(CLAIMS + "goes"))
moved = s.get(CLAIMS + "moves")["metadata"]["uid"]
s.becomes("the next removal waits again", "PruneDeferred", s.push({"data/a.yaml": None}, repo="partial"), "data", says="lacks the submodule")
s.must("DELETE", OWN % "kube-system" + "applications/whole")
s.until("and so does a deleted Application", lambda: "lacks the submodule" in str(s.get(OWN % "kube-system" + "applications/whole")))
s.push({"overlay/kustomization.yaml": f"namePrefix: base-\nresources:\n- {git.url('partial')}//app\n"})
s.until("nor does it stop a remote base", lambda: s.value("base-app"))
s.must("DELETE", OWN % "kube-system" + "applications/new")  # It would compete with `all` for the submodule's claim.
s.until("its Application is deleted", lambda: not s.get(OWN % "kube-system" + "applications/new"))
s.must("DELETE", OWN % "kube-system" + "sources/new")
pathlib.Path(git.folder("hidden")).rename(git.root + "/late.git")
s.until("it is fetched when it is back, without a commit", lambda: s.value("late"))
s.becomes("the wait ends", "Synced", name="data")
s.until("as does the deletion", lambda: not s.get(CLAIMS + "whole"))
check(s.get(CLAIMS + "moves")["metadata"]["uid"] == moved, "the claim that has moved was never deleted")
s.until("and what has not moved into it is pruned", lambda: not s.value("scanned", "kube-system"))

s.must("POST", "/api/v1/namespaces", {"metadata": {"name": "team", "annotations": {"skerry.io/source-hosts": "127.0.0.1"}}})
git.authorization = None
s.make("Source", "common", "team", git={"url": git.url("common"), "submodules": True})
s.make("Application", "common", "team", source="common")
s.until("a namespace's allowed hosts apply to submodules", lambda: "may not call 127.0.0.2" in str(s.get(OWN % "team" + "applications/common")))

large = git.commit({"large.txt": "a" * (9 << 20)}, repo="large")
git.commit({"a.yaml": config("a"), **link("heavy", "sub", "../large.git", large)}, repo="heavy")
s.make("Source", "heavy", "team", git={"url": git.url("heavy"), "submodules": True})
s.make("Application", "heavy", "team", source="heavy")
s.until("one that exceeds a limit is left out", lambda: "left out submodule sub: " in str(s.get(OWN % "team" + "applications/heavy")))

s.push(link("repo", "site/common", "../gone.git", "1" * 40))
s.becomes("a submodule that was read is not left out", "RenderFailed", says="submodule site/common: ")
check(s.value("common") == "2", "and nothing is pruned")
commit = s.push(link("repo", "site/common", "../gone.git", "1" * 40, "\tupdate = none\n"))
s.until("update = none skips it", lambda: commit in s.get(SOURCE)["status"]["revision"])

s.patch(SOURCE, {"spec": {"git": {"submodules": None}, "interval": "7h"}})
s.stop()
s.start()
s.until("the flags are written again at a start", lambda: s.get(SOURCE).get("spec", {}).get("interval", "7h") != "7h")
check(not s.get(SOURCE)["spec"]["git"].get("submodules"), "and a Source without submodules stays so")
done()
