#!/usr/bin/env python3
"""What a tenant, or a team that an AppProject confines, does not get through Flux's and Argo CD's kinds and Helm's records."""
import base64
import gzip
import json
import pathlib

from follower import APPS, HERE, OWN, Follower, config, git, manifest, scratch
from git_server import GitServer
from lib import IP, check, done, poll

MARK = "skerry.io/written-by-tenant"
KUSTOMIZATIONS = "/apis/kustomize.toolkit.fluxcd.io/v1/namespaces/team/kustomizations"
ARGO = "/apis/argoproj.io/v1alpha1/namespaces/%s/"
SECRETS = "/api/v1/namespaces/%s/secrets"
CHART = "{apiVersion: v2, name: till, version: 1.0.0}"
LOGIN = {"username": "me", "password": "word"}

private = GitServer(scratch.name + "/private", address=IP)
private.authorization = "Basic " + base64.b64encode(b"me:word").decode()
private.commit({"base/kustomization.yaml": "resources: [a.yaml]\n", "base/a.yaml": config("private")})
git.commit({"chart/Chart.yaml": CHART, "chart/templates/a.yaml": config("{{ .Release.Name }}"),
            "sealed/Chart.yaml": CHART, "sealed/templates/a.yaml": config("{{ .Release.Name }}"),
            "sealed/secret.yaml": pathlib.Path(HERE, "sealed/secret.yaml").read_text(),
            "remote/kustomization.yaml": f"resources: ['{private.url()}//base?ref=main']\n",
            "scope/a.yaml": manifest("example.com/v1", "Zone", "taken")
            + manifest("example.org/v1", "CustomResourceDefinition", "zones", {"argocd.argoproj.io/sync-wave": "1",
                       "argocd.argoproj.io/sync-options": "SkipDryRunOnMissingResource=true"},
                       spec={"group": "example.com", "names": {"kind": "Zone"}, "scope": "Namespaced"})})
s = Follower("--gitops-kinds", "flux", "--gitops-kinds", "argo-cd")
poll(lambda: s.get(KUSTOMIZATIONS) and s.get(ARGO % "default" + "applications") and s.get(ARGO % "default" + "appprojects"))
s.namespace("team")
s.must("POST", "/apis/rbac.authorization.k8s.io/v1/clusterroles", {
    "metadata": {"name": "everything"}, "rules": [{"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]}]})
token = s.account_token("team", "dev", "everything")

print("an administrator applies an object whose name a tenant has taken")


def kustomization(name, notes=None, **spec):
    return json.loads(manifest("kustomize.toolkit.fluxcd.io/v1", "Kustomization", name, notes, "team", spec={"path": "a", **spec})[4:])


def is_tenants(name):
    return MARK in s.get(f"{KUSTOMIZATIONS}/{name}")["metadata"].get("annotations", {})


APPLY = {"Content-Type": "application/apply-patch+yaml"}
path = KUSTOMIZATIONS + "/server?fieldManager=ops"
s.until("the tenant creates it", lambda: s.call("PATCH", path, kustomization("server", {MARK: "true"}), token=token, headers=APPLY)[0] == 201)
s.must("PATCH", path, kustomization("server"), headers=APPLY)
check(is_tenants("server"), "it stays the tenant's after a server-side apply")
last = {"kubectl.kubernetes.io/last-applied-configuration": json.dumps(kustomization("client", {MARK: "true"}))}
s.call("POST", KUSTOMIZATIONS, kustomization("client", last, namePrefix="tenant-"), token=token)
file = pathlib.Path(scratch.name, "client.json")
file.write_text(json.dumps(kustomization("client")))
check("configured" in s.kubectl("apply", "-f", str(file)) and is_tenants("client"), "and after a client-side one")
s.kubectl("annotate", "-n", "team", "kustomizations", "client", MARK + "-")
check(not is_tenants("client"), "the administrator can remove the mark on purpose")

print("Helm's records")


def record_of(name):
    found = s.until(name + " is recorded", lambda: s.get(SECRETS % "team" + f"/sh.helm.release.v1.{name}.v1"))
    return gzip.decompress(base64.b64decode(base64.b64decode(found["data"]["release"]))).decode()


s.must("POST", SECRETS % "kube-system", {"metadata": {"name": "keys"}, "stringData": {
    "site.agekey": pathlib.Path(HERE, "sealed/test-only.agekey").read_text()}})
s.must("POST", SECRETS % "kube-system", {"metadata": {"name": "values"}, "stringData": {"word": "hunter2"}})
s.make("Source", "charts", git={"url": git.url()})
s.make("Application", "sealed", source="charts", path="sealed", format="Helm", targetNamespace="team", decryption={"secretName": "keys"},
       flux={"valuesFiles": ["sealed/secret.yaml"]})
check('"pin"' not in record_of("sealed"), "a decrypted values file is not recorded in another namespace than its keys")
s.make("Application", "at-path", source="charts", path="chart", format="Helm", targetNamespace="team",
       flux={"valuesAt": [{"kind": "Secret", "name": "values", "key": "word", "targetPath": "word"}]})
check("hunter2" not in record_of("at-path"), "nor is a value with a targetPath")

print("Argo CD")


def application(name, path, ns="argocd", project="default", url=git.url()):
    s.must("POST", ARGO % ns + "applications", {"apiVersion": "argoproj.io/v1alpha1", "kind": "Application", "metadata": {"name": name}, "spec": {
        "project": project, "source": {"repoURL": url, "path": path}, "syncPolicy": {"automated": {}},
        "destination": {"name": "in-cluster", "namespace": "team"}}})


def says(what, name, words, ns="argocd"):
    s.until(what, lambda: words in json.dumps(s.get(ARGO % ns + "applications/" + name).get("status")))


def repository(ns, kind, **data):
    s.must("POST", SECRETS % ns, {"metadata": {"name": kind, "labels": {"argocd.argoproj.io/secret-type": kind}}, "stringData": data})


repository("team", "repository", url=git.url(), proxy=private.base)
application("beside", "chart", ns="team")
says("a tenant's Secret names no proxy for an administrator's Application", "beside", "name a proxy", "team")
s.must("DELETE", ARGO % "team" + "applications/beside")

s.namespace("argocd")
repository("argocd", "repo-creds", url=private.url("rep").removesuffix(".git") + "/", **LOGIN)
application("prefix", "base", url=private.url())
says("a credential template's final slash counts", "prefix", "ComparisonError")
check(not any("Authorization" in request["headers"] for request in private.requests), "so its password is not sent")
s.must("DELETE", ARGO % "argocd" + "applications/prefix")
s.until("its Source is removed", lambda: private.url() not in json.dumps(s.get(OWN % "kube-system" + "sources")))

s.must("POST", SECRETS % "kube-system", {"metadata": {"name": "login"}, "stringData": LOGIN})
s.make("Source", "private", git={"url": private.url()}, secretRef={"name": "login"}, suspend=True)
s.must("POST", ARGO % "argocd" + "appprojects", {"apiVersion": "argoproj.io/v1alpha1", "kind": "AppProject", "metadata": {"name": "team"}, "spec": {
    "sourceRepos": [git.url()], "destinations": [{"server": "*", "namespace": "team"}]}})
application("remote", "remote", project="team")
s.becomes("a remote base outside sourceRepos gets no credentials", "RenderFailed", name="argo-remote")
check(not s.value("private", "team"), "so its files stay private")
s.patch(ARGO % "argocd" + "appprojects/team", {"spec": {"sourceRepos": [git.url(), private.url()]}})
s.until("it gets them once the project lists it", lambda: s.value("private", "team"))
check(len(s.get(APPS + "argo-remote")["spec"]["source"].rsplit("-")[-1]) == 16, "the name of a shared Source has a digest of 64 bits")

schema = {"openAPIV3Schema": {"type": "object"}}
s.must("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", {"metadata": {"name": "zones.example.com"}, "spec": {
    "group": "example.com", "scope": "Cluster", "names": {"kind": "Zone", "plural": "zones"},
    "versions": [{"name": "v1", "served": True, "storage": True, "schema": schema}]}})
poll(lambda: s.get("/apis/example.com/v1/zones"))
application("scope", "scope", project="team")
says("files cannot make a cluster-scoped kind pass for a namespaced one", "scope", "does not permit the Zone")
done()
