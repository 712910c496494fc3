#!/usr/bin/env python3
"""GitOps deletes only what the user removed: holds, undecided Applications, containers, the manifests directory."""
import pathlib
import socket

from follower import APPS, CORE, OWN, Follower, config, git, manifest
from lib import IP, check, done

SOURCES = OWN % "kube-system" + "sources/"
HOOKS = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations"
TYPO = "---\ndata: {unclosed\n"


def many(prefix, value="1"):
    return "".join(config(f"{prefix}{i}", value) for i in range(6))


def count(prefix):
    return sum(item["metadata"]["name"].startswith(prefix) for item in s.get(CORE + "configmaps")["items"])


def application(name, source="repo", **spec):
    s.make("Application", name, source=source, targetNamespace="default", **{"path": name, **spec})


def change(name, **spec):
    s.patch(APPS + name, {"spec": spec})


def delete(*names):
    for name in names:
        s.must("DELETE", APPS + name)
    s.until(", ".join(names) + " deleted", lambda: not any(s.get(APPS + name) for name in names))


s = Follower()
s.make("Source", "repo", git={"url": git.url()}, interval="1h")
s.push({"shop/all.yaml": many("shop"), "office/all.yaml": many("office"), "depot/all.yaml": many("depot")})

print("a hold")
application("site", path="shop")
s.becomes("installed", "Synced", name="site")
change("site", path="office")
token = s.becomes("a wrong path is held", "PruneHeld", name="site", says="6 of 6")["pruneToken"]
status = s.becomes("also after another commit", "PruneHeld", s.push({"office/all.yaml": many("office", "2")}), "site")
check(status["pruneToken"] == token, "with the same token")
s.kill()
s.start()
change("site", pruneLimit="60%")
s.becomes("after a restart, a limit that is still too low and more objects", "PruneHeld", s.push({"office/more.yaml": many("extra")}), "site")
change("site", path="shop", pruneLimit="70%")
s.becomes("the right path makes it void", "Synced", name="site")
check((count("shop"), count("office")) == (6, 0), "and nothing that was held is gone")

change("site", path="depot", pruneLimit=None)
status = s.becomes("held again", "PruneHeld", name="site")
check(status["pruneToken"] != token, "with another token")
del status["progress"]["hold"]
for entry in status["objects"]:
    entry.pop("held", None)
    entry.pop("leaving", None)
s.must("PUT", APPS + "site/status", s.get(APPS + "site") | {"status": status})
s.becomes("a hold that an earlier version recorded lasts too", "PruneHeld", s.push({"depot/all.yaml": many("depot", "2")}), "site")
check(count("shop") == 6, "all is there")
change("site", pruneLimit="100%")
s.becomes("a limit that allows it", "Synced", name="site")
check(count("shop") == 0, "ends the hold")

change("site", pruneLimit=None)
NEVER_RUNS = {"template": {"spec": {"restartPolicy": "Never", "containers": [{"name": "c", "image": "none"}]}}}
stuck = manifest("batch/v1", "Job", "stuck", spec=NEVER_RUNS)
s.becomes("a commit replaces everything and does not become healthy", "Progressing", s.push({"depot/all.yaml": many("store") + stuck}), "site")
s.becomes("so the next one is held", "PruneHeld", s.push({"depot/all.yaml": many("store") + many("annex")}), "site")
check(s.gitops("sync", "--prune", "site")[0] == 0 and count("depot") == 0, "until it is confirmed")
delete("site")

print("undecided Applications")
s.push({"a/one.yaml": config("one"), "b/two.yaml": config("two"), **{f"a/{name}.yaml": config(name) for name in ("moved", "w", "x", "y", "z")}})
application("a")
application("b")
s.becomes("two Applications", "Synced", name="a")
s.becomes("are installed", "Synced", name="b")
uid = s.get(CORE + "configmaps/moved")["metadata"]["uid"]
commit = s.push({"a/moved.yaml": None, "a/w.yaml": None, "b/moved.yaml": config("moved"), "b/two.yaml": config("two") + TYPO})
message = s.becomes("a typo is reported", "RenderFailed", commit, "b", says="b/two.yaml")["message"]
check("line " in message, "with its line: " + message)
s.becomes("and the other Application defers pruning", "PruneDeferred", commit, "a", says="b failed to render")
s.kill()
s.start()
s.becomes("also after a restart", "PruneDeferred", s.push({}), "a")
check(s.value("moved") and s.value("w"), "nothing is removed")
commit = s.push({"b/two.yaml": config("two")})
s.becomes("the typo is corrected", "Synced", commit, "a")
s.becomes("in both", "Synced", commit, "b")
check(s.get(CORE + "configmaps/moved")["metadata"]["uid"] == uid and not s.value("w"), "one object has moved, the other is pruned")

application("c", source="other", path="")
s.becomes("an Application has no Source", "SourceNotReady", name="c")
s.becomes("which defers pruning", "PruneDeferred", s.push({"a/x.yaml": None}), "a", says="c has no files")
check(s.gitops("sync", "--prune", "a")[0] == 0 and not s.value("x"), "until it is confirmed")
git.commit({"c.yaml": config("three")}, repo="other")
s.make("Source", "other", git={"url": git.url("other")}, interval="1h")
s.becomes("it gets a Source", "Synced", name="c")
s.patch(SOURCES + "other", {"spec": {"suspend": True}})
s.becomes("a suspended Source defers pruning", "PruneDeferred", s.push({"a/y.yaml": None}), "a", says="other, which is suspended")
git.down = True
s.patch(SOURCES + "other", {"spec": {"suspend": None}})
s.becomes("and so does a failing one", "PruneDeferred", name="a", says="other, which is failing")
s.patch(SOURCES + "other", {"spec": {"git": {"url": git.url("missing")}}})
s.becomes("and one that has only the files of its former URL", "PruneDeferred", name="a", says="c has no files")
git.down = False
s.patch(SOURCES + "other", {"spec": {"git": {"url": git.url("other")}}})
s.until("until it is fetched", lambda: not s.value("y"))

change("c", path="b-too")
s.patch(SOURCES + "other", {"spec": {"git": {"url": git.url()}}})
s.becomes("two Sources have one origin", "Synced", s.push({"b-too/c.yaml": config("three")}), "c")
uid = s.get(CORE + "configmaps/z")["metadata"]["uid"]
commit = git.commit({"a/z.yaml": None, "b-too/z.yaml": config("z")})
s.patch(SOURCES + "repo", {"metadata": {"annotations": {"skerry.io/sync": commit}}})
s.becomes("one that is behind defers pruning", "PruneDeferred", commit, "a", says="another revision")
s.becomes("until it has caught up", "Synced", s.push({}), "c")
check(s.get(CORE + "configmaps/z")["metadata"]["uid"] == uid, "and has the same object")

s.becomes("a renamed Application has a typo", "RenderFailed", s.push({"a/typo.yaml": TYPO}), "a")
application("renamed", path="a")
s.must("DELETE", APPS + "a")
s.becomes("so the old one waits", "Deleting", name="a", says="renamed failed to render")
uid = s.get(CORE + "configmaps/one")["metadata"]["uid"]
s.becomes("until that is corrected", "Synced", s.push({"a/typo.yaml": None}), "renamed")
s.until("then it goes", lambda: not s.get(APPS + "a"))
check(s.get(CORE + "configmaps/one")["metadata"]["uid"] == uid, "without its objects")

print("an Application of Applications")


def child(name, path):
    return manifest("skerry.io/v1", "Application", name, ns="kube-system", spec={"source": "repo", "path": path, "targetNamespace": "default"})


gate = manifest("batch/v1", "Job", "gate", spec={**NEVER_RUNS, "managedBy": "example.com/test"})
NOON = "2026-01-01T12:00:00Z"
COMPLETE = {"startTime": NOON, "completionTime": NOON, "succeeded": 1, "conditions": [{"type": kind, "status": "True"} for kind in ("SuccessCriteriaMet", "Complete")]}
s.push({"root/child.yaml": child("old", "former"), "root/own.yaml": config("own"), "former/all.yaml": config("first") + many("shop")})
application("root")
s.becomes("is installed", "Synced", name="root")
s.becomes("its child is renamed, and the old one not yet pruned", "Synced", s.push({"root/child.yaml": child("new", "shop") + gate}), "new")
s.becomes("the new one gets a wrong path", "PruneDeferred", s.push({"root/child.yaml": child("new", "office") + gate}), "new", says="old wants")
# A webhook that does not answer stops a pass of the old one at its first object, so that the pass outlasts the pruning.
with socket.create_server((IP, 0)) as silent:
    silent.settimeout(90)
    s.must("POST", HOOKS, {"metadata": {"name": "silent"}, "webhooks": [{
        "name": "silent.example.com", "sideEffects": "None", "admissionReviewVersions": ["v1"], "timeoutSeconds": 30, "failurePolicy": "Ignore",
        "clientConfig": {"url": "https://%s:%d/" % silent.getsockname()}, "matchConditions": [{"name": "first", "expression": "object.metadata.name == 'first'"}],
        "rules": [{"apiGroups": [""], "apiVersions": ["v1"], "operations": ["CREATE"], "resources": ["configmaps"]}]}]})
    s.must("DELETE", CORE + "configmaps/first")
    with silent.accept()[0]:
        s.patch("/apis/batch/v1/namespaces/default/jobs/gate/status", {"status": COMPLETE})
        s.until("the old one is being deleted", lambda: "deletionTimestamp" in s.get(APPS + "old")["metadata"])
        s.until("and its owner has forgotten it", lambda: all(entry["name"] != "old" for entry in s.get(APPS + "root")["status"]["objects"]))
        change("new", timeout="20m")
        s.becomes("the new one leaves no objects to it", "PruneDeferred", name="new", says="old wants")
        s.must("DELETE", HOOKS + "/silent")
s.until("the old one is pruned", lambda: not s.get(APPS + "old"))
s.becomes("the objects are held", "PruneHeld", name="new")
check(count("shop") == 6, "and were not deleted with the old one")
s.push({"root/child.yaml": None, "office/all.yaml": None, "office/more.yaml": None})
s.until("a child that is removed with its files does not defer its own removal", lambda: not s.get(APPS + "new"))
delete("root")

print("namespaces, CRDs and scopes")
MAY_GO = {"skerry.io/prune": "true"}
CRD = manifest("apiextensions.k8s.io/v1", "CustomResourceDefinition", "tills.example.com", MAY_GO, spec={
    "group": "example.com", "scope": "Cluster", "names": {"kind": "Till", "plural": "tills"},
    "versions": [{"name": v, "served": True, "storage": v == "v1", "schema": {"openAPIV3Schema": {"type": "object"}}} for v in ("v1", "v2")]})
TILL = "/apis/example.com/v1/tills/till"
EARLY = {"argocd.argoproj.io/sync-options": "SkipDryRunOnMissingResource=true"}
s.becomes("an object is rendered before its CRD exists", "Progressing", s.push({"b/till.yaml": manifest("example.com/v1", "Till", "till", EARLY)}), "b")
s.becomes("which another Application brings", "Synced", s.push({"a/base.yaml": CRD + manifest("v1", "Namespace", "shared", MAY_GO)}), "renamed")
uid = s.until("it is created", lambda: s.get(TILL))["metadata"]["uid"]
s.becomes("it gets another version", "Synced", s.push({"b/till.yaml": manifest("example.com/v2", "Till", "till") + config("inside", ns="shared")}), "b")
check(s.get(TILL).get("metadata", {}).get("uid") == uid and "DriftRepaired" not in s.kubectl("events", "-n", "kube-system", "--for", "applications.skerry.io/b"), "and is the same object")
s.becomes("the CRD and a namespace are removed", "Synced", s.push({"a/base.yaml": None}), "renamed")
for path in "/api/v1/namespaces/shared", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/tills.example.com":
    check("deletionTimestamp" not in s.get(path).get("metadata", {"deletionTimestamp": 1}), path + " stays for another Application's objects")
delete("renamed", "b", "c")

print("the manifests directory")
directory = pathlib.Path(s.dir, "data/server/manifests")
(directory / "first.yaml").write_text(config("p") + config("q") + config("roaming") + config("wandering"))
s.until("a file is applied", lambda: s.value("wandering"))
uids = [s.get(CORE + "configmaps/" + name)["metadata"]["uid"] for name in ("q", "roaming", "wandering")]
with open(directory / "first.yaml", "w") as slow:
    slow.write(config("p", "2"))
    slow.flush()
    (directory / "other.yaml").write_text(config("other"))
    s.until("another file is applied while it is rewritten", lambda: s.value("other"))
    s.becomes("and its half is not", "Synced", s.get(APPS + "manifest-other")["status"]["revision"], "manifest-first")
    check(s.value("p") == "1" and s.value("q"), "nothing has changed")
    (directory / "second.yaml").write_text(config("roaming"))
    slow.write(config("q") + config("wandering"))
s.becomes("an object moves to a new file", "Synced", name="manifest-second")
s.until("the whole file is applied", lambda: s.value("p") == "2")
(directory / "third.yaml").write_bytes((config("wandering") + TYPO).encode("utf-16"))
(directory / "first.yaml").write_text(config("p", "2") + config("q"))
s.becomes("a malformed file keeps the objects that it names", "PruneDeferred", name="manifest-first", says="manifest-third")
(directory / "first.yaml").write_text("")
(directory / "third.yaml").write_text(config("wandering"))
s.becomes("an empty file is held", "PruneHeld", name="manifest-first")
check([s.get(CORE + "configmaps/" + name).get("metadata", {}).get("uid") for name in ("q", "roaming", "wandering")] == uids, "no object was deleted")
done()
