#!/usr/bin/env python3
"""The definitions in the executable: installed once, brought up to date, and left to whoever takes them over."""
from delivery import *

ALL = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
ROLLOUTS, MARK = ALL + "/rollouts.argoproj.io", "skerry.io/built-in"
s = Site("--disable", "rollouts")


def versions():
    kept = s.must("GET", ALL)["items"] + [s.must("GET", "/apis/rbac.authorization.k8s.io/v1/clusterroles/skerry:aggregate-to-edit")]
    return {o["metadata"]["name"]: o["metadata"]["resourceVersion"] for o in kept}


def restart():
    s.stop()
    s.start()


def short_names(path):
    return s.must("GET", path)["spec"]["names"].get("shortNames")


check(s.admin("GET", ARGO + "rollouts")[0] == 404, "what is disabled is not installed")
del s.argv[-2:]
restart()
check(s.admin("GET", ARGO + "rollouts")[0] == 200, "the rest is served when the server is ready")
s.kubectl("wait", "--for=condition=Established", "crd", "--all")
before = versions()
restart()
check(versions() == before and ". Retrying" not in s.tail(100000), "another start writes none of it")

mark = s.must("GET", ROLLOUTS)["metadata"]["labels"][MARK]
s.patch(ROLLOUTS, {"metadata": {"labels": {MARK: "older.1"}}})
s.until("an older text with the same spec is marked as current", lambda: s.must("GET", ROLLOUTS)["metadata"]["labels"][MARK] == mark)
s.patch(ROLLOUTS, {"metadata": {"labels": {MARK: "older.2"}}, "spec": {"names": {"shortNames": ["old"]}}})
s.until("an older spec is replaced", lambda: short_names(ROLLOUTS) == ["ro"])
s.patch(ALL + "/sources.skerry.io", {"spec": {"names": {"shortNames": ["mine"]}}})
s.until("a kind of Skerry's own is nobody else's", lambda: short_names(ALL + "/sources.skerry.io") != ["mine"])
s.deploy("ours", 0, {"canary": {}})
s.becomes("the first object starts its controller", "ours", "Healthy")

s.patch(ROLLOUTS, {"spec": {"names": {"shortNames": ["theirs"]}}})
s.until("whoever changes the spec has taken over", lambda: "argoproj" not in s.kubectl("get", "clusterrole", "edit", "-o", "json"))
s.deploy("theirs", 0, {"canary": {}})
restart()
check(short_names(ROLLOUTS) == ["theirs"] and not s.status("theirs") and s.tail(100000).count("another installation has defined") == 2, "and is left alone")
s.must("DELETE", ROLLOUTS)
s.until("when that is deleted, ours is back", lambda: "ro" in s.admin("GET", ROLLOUTS)[1].get("spec", {}).get("names", {}).get("shortNames", []))
s.kubectl("wait", "--for=condition=Established", "crd", "--all")
s.until("and served", lambda: s.admin("POST", ARGO + "rollouts", argo("Rollout", "again", {}))[0] == 201)
s.becomes("with its controller", "again", "Degraded", words="spec.template")
done()
