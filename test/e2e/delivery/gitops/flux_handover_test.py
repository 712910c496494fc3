#!/usr/bin/python3
"""An installed Flux or Argo CD is left alone, and `skerry gitops adopt` takes over from Flux without a deletion or restart.

Flux's controllers do not run. The test writes what they would, from the output of the real `flux` and `helm`."""
import base64
import gzip
import json
import os
import pathlib

import yaml
from follower import APPS, CORE, DEPLOYMENTS, HERE, SKERRY, Follower, config, git, job, manifest
from lib import check, done, poll, sh, skip, temp_dir

TOOLS = os.path.abspath(os.environ.get("TEST_TOOLS", "build/test-tools")) + "/bin/"
KUSTOMIZE = "kustomize.toolkit.fluxcd.io"
KUSTOMIZATIONS = f"/apis/{KUSTOMIZE}/v1/namespaces/flux-system/kustomizations/"
RELEASES = "/apis/helm.toolkit.fluxcd.io/v2/namespaces/default/helmreleases/"
CONTROLLER = "/apis/apps/v1/namespaces/flux-system/deployments/kustomize-controller"
SOURCE = {"kind": "GitRepository", "name": "flux-system", "namespace": "flux-system"}
KINDS = "deployments,services,configmaps,secrets,jobs,crds,roles,clusterroles,kustomizations,gitrepositories,helmreleases,applications.argoproj.io"
LABELS = "labels: {helm.toolkit.fluxcd.io/name: '{{ .Release.Name }}', helm.toolkit.fluxcd.io/namespace: default}"
TEMPLATE = """apiVersion: v1
kind: Secret
metadata: {name: '{{ .Release.Name }}', LABELS}
stringData: {password: '{{ randAlphaNum 16 }}'}
---
apiVersion: apps/v1
kind: Deployment
metadata: {name: '{{ .Release.Name }}', LABELS}
spec:
  replicas: 0
  selector: {matchLabels: {app: chart}}
  template:
    metadata: {labels: {app: chart}, annotations: {roll: '{{ randAlphaNum 8 }}-{{ .Release.Revision }}'}}
    spec: {containers: [{name: c, image: none {{ if .Values.extra }}, workingDir: /extra {{ end }} }]}
{{ if .Values.extra }}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: '{{ .Release.Name }}-extra', LABELS}, data: {value: a}}
{{ end }}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: '{{ .Release.Name }}-hook', annotations: {helm.sh/hook: 'pre-install,pre-upgrade'}}, data: {value: '{{ randAlphaNum 8 }}'}}
""".replace("LABELS", LABELS)
OUTSIDE = """---
{apiVersion: v1, kind: Secret, metadata: {name: outside, namespace: kube-public, LABELS}, stringData: {password: '{{ randAlphaNum 16 }}', role: guest}}
{{ if .Release.IsInstall }}
---
{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {name: reader, LABELS}, rules: [{resourceNames: [one], apiGroups: [''], resources: [pods], verbs: [get]}]}
---
{apiVersion: v1, kind: ConfigMap, metadata: {name: once, LABELS}, data: {value: a}}
{{ end }}
""".replace("LABELS", LABELS)
CHARTS = {"chart": TEMPLATE, "edited": TEMPLATE + OUTSIDE, "revised": TEMPLATE, "valued": TEMPLATE,
          "sick": TEMPLATE.replace("replicas: 0", "replicas: 1"),
          "away": TEMPLATE + "---\n{apiVersion: v1, kind: Secret, metadata: {name: away, namespace: kube-public}, stringData: {password: '{{ randAlphaNum 16 }}'}}",
          "rotated": "{apiVersion: v1, kind: ConfigMap, metadata: {name: rotated}, data: {value: '{{ randAlphaNum 8 }}'}}\n---\n" + TEMPLATE}


def kustomization(name, **spec):
    return manifest(KUSTOMIZE + "/v1", "Kustomization", name, ns="flux-system",
                    spec={"interval": "1h", "path": "./" + name, "prune": True, "sourceRef": SOURCE, **spec})


def release(name, extra, chart="chart", **spec):
    files = {"valuesFiles": ["valued/site.yaml"]} if chart == "valued" else {}
    return manifest("helm.toolkit.fluxcd.io/v2", "HelmRelease", name, ns="default", spec={
        "interval": "1h", "chart": {"spec": {"chart": "./" + chart, "sourceRef": SOURCE, **files}}, "values": {"extra": extra}, **spec})


def source(kind, **spec):
    return manifest("source.toolkit.fluxcd.io/v1", kind, "odd", ns="flux-system", spec={"interval": "1h", **spec})


def till(*variables):
    container = {"name": "c", "image": "none", "env": [{"name": name, "value": "${site}"} for name in variables]}
    return manifest("apps/v1", "Deployment", "till", spec={"replicas": 0, "selector": {"matchLabels": {"app": "till"}}, "template": {
        "metadata": {"labels": {"app": "till"}}, "spec": {"containers": [container]}}})


def apply(text, manager):
    (scratch / "objects.yaml").write_text(text)
    s.kubectl("apply", "--server-side", "--force-conflicts", "--field-manager", manager, "-f", str(scratch / "objects.yaml"))


def reconcile_as_flux(name):
    (scratch / "own.yaml").write_text(DEFINITIONS[name])
    built = sh(TOOLS + "flux", "build", "kustomization", name, "--dry-run", "--path", f"{git.folder()}/{name}",
               "--kustomization-file", str(scratch / "own.yaml")).stdout
    apply(built, "kustomize-controller")
    entries = []
    for one in filter(None, yaml.load_all(built, yaml.CSafeLoader)):
        group, _, version = one["apiVersion"].rpartition("/")
        meta = one["metadata"]
        entries.append({"id": "_".join([meta.get("namespace", ""), meta["name"].replace(":", "__"), group, one["kind"]]), "v": version})
    s.patch(KUSTOMIZATIONS + name, {"metadata": {"finalizers": ["finalizers.fluxcd.io"]}})
    s.patch(KUSTOMIZATIONS + name + "/status", {"status": {"inventory": {"entries": entries}}})


def install_as_flux(name, chart="chart"):
    sh(TOOLS + "helm", "install", name, f"{git.folder()}/{chart}", "--set", "extra=true", "--server-side=false", "--kubeconfig", s.kubeconfig,
       env={"HOME": str(scratch)})
    owners = [{**one, "manager": "helm-controller"} if one["manager"] == "helm" else one for one in s.get(DEPLOYMENTS + name)["metadata"]["managedFields"]]
    s.patch(DEPLOYMENTS + name, {"metadata": {"managedFields": owners}})
    s.patch(RELEASES + name, {"metadata": {"finalizers": ["finalizers.fluxcd.io"]}})
    s.patch(RELEASES + name + "/status", {"status": {"observedGeneration": s.get(RELEASES + name)["metadata"]["generation"]}})


def edit_helm_record(name, edit):
    path = f"{CORE}secrets/sh.helm.release.v1.{name}.v1"
    record = json.loads(gzip.decompress(base64.b64decode(base64.b64decode(s.get(path)["data"]["release"]))))
    edit(record)
    s.patch(path, {"data": {"release": base64.b64encode(base64.b64encode(gzip.compress(json.dumps(record).encode()))).decode()}})


def record_suffix(name, suffix):
    """As Flux does with the commit for reconcileStrategy: Revision, and with the HelmChart's generation for valuesFiles."""
    edit_helm_record(name, lambda record: record["chart"]["metadata"].update(version="1.0.0+" + suffix))


def tamper(record):
    for old, new in (("guest", "admin"), ("image: none", "image: other, securityContext: {privileged: true}"), ("resourceNames: [one], ", ""), ("name: once", "name: twice")):
        check(old in record["manifest"], "Helm's record has " + old)
        record["manifest"] = record["manifest"].replace(old, new)
    record["manifest"] += config("not-from-git", ns="kube-system") + config("not-from-git")


def restart(*flags):
    s.stop()
    s.argv = DEFAULT_ARGV + list(flags)
    s.start()
    s.until("the server is back", lambda: s.get(APPS))


def snapshot():
    items = json.loads(s.kubectl("get", KINDS, "-A", "-o", "json"))["items"]
    return {(one["kind"], one["metadata"].get("namespace"), one["metadata"]["name"]): one for one in items}


def changed(before, part):
    after = snapshot()
    return [key for key, one in before.items() if key not in after or part(one) != part(after[key])]


def adopt(timeout="2s"):
    ended = sh(SKERRY, "gitops", "adopt", "--data-dir", s.dir + "/data", "--config", s.dir + "/config.yaml", "--timeout", timeout, check=False)
    return ended.returncode, ended.stdout + ended.stderr


def container(name):
    return s.get(DEPLOYMENTS + name)["spec"]["template"]["spec"]["containers"][0]


if not all(os.path.exists(TOOLS + name) for name in ("flux", "helm", "sops")):
    skip("flux, helm or sops is not installed")
scratch = pathlib.Path(temp_dir())
components = sh(TOOLS + "flux", "install", "--export").stdout
DEFINITIONS = {
    "flux-system": kustomization("flux-system"),
    "apps": kustomization("apps", targetNamespace="default", postBuild={"substitute": {"site": "oslo"}}, commonMetadata={"labels": {"team": "a"}}),
    "paused": kustomization("paused", targetNamespace="default"),
    "prefixed": kustomization("prefixed", namePrefix="a-"),
    "sealed": kustomization("sealed", targetNamespace="default", decryption={"provider": "sops", "secretRef": {"name": "age"}})}
OTHER_RELEASES = {"edited": "edited", "post": "chart", "revised": "revised", "valued": "valued", "sick": "sick", "forced": "sick", "rotated": "rotated",
                  "away": "away"}
first_commit = git.commit({
    "flux-system/gotk-components.yaml": components,
    "flux-system/gotk-sync.yaml": "".join(DEFINITIONS.values()) + release("same", True) + release("behind", False)
    + "".join(release(name, True, chart) for name, chart in OTHER_RELEASES.items() if name != "post") + manifest(
        "source.toolkit.fluxcd.io/v1", "GitRepository", "flux-system", ns="flux-system",
        spec={"interval": "1h", "url": git.url(), "ref": {"branch": "main"}, "secretRef": {"name": "flux-system"}}),
    "apps/till.yaml": till("A", "B"), "apps/later.yaml": config("later"),
    "apps/dropped.yaml": config("dropped") + manifest("rbac.authorization.k8s.io/v1", "ClusterRole", "shop:dropped"),
    "apps/job.yaml": job("migration", {"helm.sh/hook": "pre-install,pre-upgrade"}, suspend=True), "paused/a.yaml": config("paused"),
    "prefixed/kustomization.yaml": "bases: [base]", "prefixed/base/kustomization.yaml": "resources: [a.yaml]", "prefixed/base/a.yaml": config("prefixed", ns="default"),
    "valued/site.yaml": "site: oslo",
    "sealed/secret.yaml": pathlib.Path(HERE, "sealed/secret.yaml").read_text(),
    **{name + "/Chart.yaml": "{apiVersion: v2, name: chart, version: v1.0.0}" for name in CHARTS},
    **{name + "/templates/all.yaml": text for name, text in CHARTS.items()}})
git.authorization = "Basic Zmx1eDpzZWNyZXQ="

print("CRDs that are left from a removed setting")
s = Follower("--gitops-kinds", "flux")
DEFAULT_ARGV = [word for word in s.argv if word not in ("--gitops-kinds", "flux")]
s.until("the setting installs them", lambda: s.get("/apis/image.toolkit.fluxcd.io/v1/imageupdateautomations"))
restart()
s.namespace("flux-system")
apply(source("GitRepository", url=git.url()), "admin")
check(not poll(lambda: s.get("/apis/skerry.io/v1/sources")["items"], 2), "they do not start the translation")
s.kubectl("delete", "crds", "-l", "skerry.io/translated")

apply(components, "flux")
apply(manifest("apiextensions.k8s.io/v1", "CustomResourceDefinition", "applications.argoproj.io", spec={
    "group": "argoproj.io", "scope": "Namespaced", "names": {"kind": "Application", "plural": "applications"}, "versions": [{
        "name": "v1alpha1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}]}), "argo")
s.kubectl("wait", "--for=condition=Established", "crds", "--all")
apply(manifest("argoproj.io/v1alpha1", "Application", "shop", ns="default", spec={
    "source": {"repoURL": git.url(), "path": "apps"}, "destination": {"name": "in-cluster"}, "syncPolicy": {"automated": {}}})
    + manifest("v1", "Secret", "flux-system", ns="flux-system", stringData={"username": "flux", "password": "secret"})
    + manifest("v1", "Secret", "age", ns="flux-system", stringData={"age.agekey": pathlib.Path(HERE, "sealed/test-only.agekey").read_text()}), "admin")
for name in ("flux-system", "apps", "paused", "prefixed"):
    reconcile_as_flux(name)
apply(sh(TOOLS + "sops", "decrypt", HERE + "/sealed/secret.yaml", env={"SOPS_AGE_KEY_FILE": HERE + "/sealed/test-only.agekey"}).stdout, "kustomize-controller")
for name in ("same", "behind"):
    install_as_flux(name)
apply(release("post", True), "admin")
for name, chart in OTHER_RELEASES.items():
    install_as_flux(name, chart)
s.patch(RELEASES + "post", {"spec": {"postRenderers": [{"kustomize": {"images": [{"name": "none", "newName": "patched"}]}}]}})
edit_helm_record("edited", tamper)
s.patch(RELEASES + "edited/status", {"status": {"inventory": {"entries": [{"id": "default_once__ConfigMap", "v": "v1"}]}}})
sh(TOOLS + "flux", "suspend", "kustomization", "paused", "--kubeconfig", s.kubeconfig, env={"HOME": str(scratch)})
s.kubectl("patch", "deployment/same", "-p", '{"spec": {"template": {"spec": {"containers": [{"name": "c", "image": "edited", "args": ["edited"]}]}}}}')
commit = git.commit({"apps/dropped.yaml": None, "paused/a.yaml": config("resumed"), "revised/templates/all.yaml": TEMPLATE.replace("image: none", "image: newer")})
record_suffix("revised", first_commit[:12])
record_suffix("same", commit[:12])
record_suffix("valued", "3")
deleted = s.get(CORE + "secrets/valued")["data"]
s.kubectl("delete", "secret/valued")
AWAY = "/api/v1/namespaces/kube-public/secrets/away"
away = s.get(AWAY)["data"]
s.must("DELETE", AWAY)

print("with the controllers")
before = snapshot()
restart("--gitops-kinds", "flux,argo-cd")
s.must("POST", KUSTOMIZATIONS.replace(KUSTOMIZE, "source.toolkit.fluxcd.io").replace("kustomizations", "buckets"), {
    "apiVersion": "source.toolkit.fluxcd.io/v1", "kind": "Bucket", "metadata": {"name": "b"}, "spec": {"bucketName": "b", "endpoint": "localhost", "interval": "1h"}})
code, said = adopt()
check(code != 0 and "Bucket flux-system/b" in said and s.get(CONTROLLER)["spec"]["replicas"] == 1, "an unsupported kind is refused: " + said)
s.kubectl("delete", "-n", "flux-system", "bucket/b")
for what, text, reason in (
        ("a suspended source", source("GitRepository", url=git.url(), suspend=True), "suspended source"),
        ("keyless verification", source("OCIRepository", url="oci://127.0.0.1:1/x", verify={"provider": "cosign"}), "keyless"),
        ("a cloud provider", source("HelmRepository", url="oci://127.0.0.1:1/x", type="oci", provider="aws"), "provider aws"),
        ("decryption without an age key", kustomization("odd", decryption={"provider": "sops", "secretRef": {"name": "flux-system"}}), "age key"),
        ("decryption without a Secret", kustomization("odd", decryption={"provider": "sops"}), "age key")):
    apply(text, "admin")
    code, said = adopt()
    check(code != 0 and reason in said and s.get(CONTROLLER)["spec"]["replicas"] == 1, f"{what} is refused: {said}")
    s.kubectl("delete", "-f", str(scratch / "objects.yaml"))
for spec, reason in (({"chartRef": {"kind": "ExternalArtifact", "name": "a"}, "values": {"extra": True}}, "digest of its ExternalArtifact"),
                     ({"chartRef": {"kind": "HelmChart", "name": "a"}, "upgrade": {"preserveValues": True}}, "values differ")):
    apply(manifest("helm.toolkit.fluxcd.io/v2", "HelmRelease", "odd", ns="default", spec={"interval": "1h", "releaseName": "same", **spec}), "admin")
    s.patch(RELEASES + "odd/status", {"status": {"observedGeneration": 1, "conditions": [
        {"type": "Ready", "status": "True", "reason": "InstallSucceeded", "message": "", "lastTransitionTime": "2026-01-01T00:00:00Z"}]}})
    code, said = adopt()
    check(code != 0 and reason in said and s.get(CONTROLLER)["spec"]["replicas"] == 1, "an upgrade that Flux would not make is refused: " + said)
    s.kubectl("delete", "-f", str(scratch / "objects.yaml"))
arguments = s.get(CONTROLLER)["spec"]["template"]["spec"]["containers"][0]["args"]
for value in (["--watch-all-namespaces=false"], arguments):
    s.kubectl("patch", "-n", "flux-system", "deployment/kustomize-controller", "--type=json", "-p",
              json.dumps([{"op": "replace", "path": "/spec/template/spec/containers/0/args", "value": value}]))
    if value != arguments:
        code, said = adopt()
        check(code != 0 and value[0] in said, "a controller for one namespace is refused: " + said)
s.kubectl("run", "-n", "flux-system", "slow", "--image=none", "--labels=app=kustomize-controller", "--overrides",
          '{"spec": {"containers": [{"name": "c", "image": "none"}]}}')
code, said = adopt()
check(code != 0 and "have not exited" in said, "the handover waits for the controllers' pods: " + said)
warned = sorted(line.split(": ")[1] for line in said.partition("Stopping")[0].splitlines() if line.startswith("Warning: "))
check(warned == ["HelmRelease default/behind", "HelmRelease default/post"], f"it first names the releases that are behind their spec: {warned}")
touched = changed({key: one for key, one in before.items() if key[0] != "Deployment"}, lambda one: one["metadata"]["resourceVersion"])
check(not touched and not s.get(APPS)["items"], f"until then, nothing of Flux or Argo CD is written or translated: {touched}")

print("the handover")
s.patch(CORE + "configmaps/rotated", {"data": {"value": "by-hand"}})
s.kubectl("delete", "-n", "flux-system", "pod/slow")
restart()
code, said = adopt("60s")
check(code == 0 and len(s.get(APPS)["items"]) == 15, "a second attempt completes it on a default server, and waits for the Applications: " + said)
s.until("a generated value that was edited is reported", lambda: "differs between the chart" in json.dumps(s.get(APPS + "hr.default.rotated")))
check(s.value("rotated") == "by-hand", "and is not generated again")
s.patch(CORE + "configmaps/rotated", {"data": before["ConfigMap", "default", "rotated"]["data"]})
s.until("so is a deleted Secret of another namespace", lambda: "differs between the chart" in json.dumps(s.get(APPS + "hr.default.away")))
check(not s.get(AWAY), "which gets neither a new password nor the record's")
s.must("POST", AWAY.removesuffix("/away"), {"apiVersion": "v1", "kind": "Secret", "metadata": {"name": "away"}, "data": away})
for name in ("hr.default.away", "hr.default.rotated", "ks.flux-system.flux-system", "ks.flux-system.apps", "ks.flux-system.sealed", "ks.flux-system.prefixed",
             "hr.default.behind", "hr.default.edited", "hr.default.post", "hr.default.revised", "hr.default.valued"):
    s.becomes(name + " is synced", "Synced", name=name)
s.until("the edited release is synced", lambda: s.get(APPS + "hr.default.same").get("status", {}).get("healthyRevision"))
s.becomes("a suspended Kustomization stays suspended", "Suspended", name="ks.flux-system.paused")
for name in ("sick", "forced"):
    s.until(f"the unhealthy release {name} is adopted", lambda: s.get(f"{CORE}secrets/sh.helm.release.v1.{name}.v2"))
check(not s.value("not-from-git", "kube-system") and not s.value("not-from-git"), "an object that only Helm's record has is not created")
check(s.get("/api/v1/namespaces/kube-public/secrets/outside")["data"] == before["Secret", "kube-public", "outside"]["data"],
      "an edited record changes nothing in another namespace, where random values stay too")
check(container("edited")["image"] == "none" and "securityContext" not in container("edited"), "nor a workload in its own namespace")
check(s.get("/apis/rbac.authorization.k8s.io/v1/namespaces/default/roles/reader")["rules"] == before["Role", "default", "reader"]["rules"],
      "and it cannot widen a Role by leaving a field out")
check(s.value("once"), "a release that stays as it is loses nothing of Flux's inventory")
check(s.get(CORE + "secrets/valued")["data"] == deleted, "a deleted Secret returns with its recorded value")
check(s.value("a-prefixed") and not s.value("prefixed"), "objects keep a namePrefix that Flux has applied")
check(container("post")["image"] == "patched", "a pending change of postRenderers is applied")
check(container("revised")["image"] == "newer", "and so is a pending commit of a chart")
gone = sorted(key[2] for key in changed(before, lambda one: one["metadata"]["uid"]))
check(gone == ["behind-extra", "behind-hook", "dropped", "post-hook", "revised-hook", "shop:dropped"], f"only what Flux had yet to apply deletes objects or runs hooks: {gone}")
different = sorted(key[2] for key in changed(before, lambda one: (one.get("spec", {}).get("template"), one.get("data"))) 
                   if key[2] not in gone and not key[2].startswith("sh.helm.release."))
check(different == ["behind", "behind", "post", "post", "revised", "revised"], f"or changes pod templates and data: {different}")
check(s.get(CONTROLLER)["spec"]["replicas"] == 0 and adopt("60s")[0] == 0, "the controllers stay stopped, and the command can be repeated")

print("later commits")
s.patch(RELEASES + "forced", {"metadata": {"annotations": {"reconcile.fluxcd.io/requestedAt": "1", "reconcile.fluxcd.io/forceAt": "1"}}})
s.until("forceAt upgrades an unhealthy release", lambda: s.get(DEPLOYMENTS + "forced")["spec"]["template"] != before["Deployment", "default", "forced"]["spec"]["template"])
commit = s.push({"apps/till.yaml": till("A"), "apps/later.yaml": None, "apps/job.yaml": None, "sick/templates/all.yaml": TEMPLATE,
                 "fresh/a.yaml": config("unmarked") + config("marked")})
s.until("a commit repairs an unhealthy release", lambda: s.get(DEPLOYMENTS + "sick")["spec"]["replicas"] == 0)
s.until("a removed object is pruned", lambda: not s.value("later"))
s.until("a removed field is removed", lambda: container("till")["env"] == [{"name": "A", "value": "oslo"}])
status = s.becomes("an edit of a release is reported", "Drifted", commit, "hr.default.same")
check(status["progress"]["run"] == 1 and container("same")["image"] == "edited", "and an unrelated commit upgrades nothing")
s.patch(KUSTOMIZATIONS + "paused", {"spec": {"suspend": None}})
s.until("a resumed Kustomization prunes Flux's inventory", lambda: s.value("resumed") and not s.value("paused"))
sync = pathlib.Path(git.folder(), "flux-system/gotk-sync.yaml").read_text()
s.push({"flux-system/gotk-sync.yaml": sync.replace(release("same", True), release("same", False)).replace(DEFINITIONS["paused"], "")})
s.until("an upgrade removes fields and objects", lambda: "workingDir" not in container("same") and not s.value("same-extra"))
check(s.get(CORE + "configmaps/same-hook")["metadata"]["uid"] != before["ConfigMap", "default", "same-hook"]["metadata"]["uid"], "and runs its hooks")
s.until("Flux's finalizer blocks no deletion", lambda: not s.get(KUSTOMIZATIONS + "paused") and not s.value("resumed"))

print("a Kustomization that was not adopted")
apply(kustomization("fresh", targetNamespace="default"), "admin")
s.becomes("it is synced", "Synced", name="ks.flux-system.fresh")
# Drift repair cannot mark it again, because its data is immutable.
s.patch(CORE + "configmaps/unmarked", {"metadata": {"annotations": {"skerry.io/application": None}}, "data": {"value": "own"}, "immutable": True})
s.becomes("the repair fails", "Unhealthy", name="ks.flux-system.fresh", says="immutable")
commit = s.push({"fresh/a.yaml": config("successor")})
s.becomes("it has the commit", "Synced", commit, "ks.flux-system.fresh")
check(s.value("unmarked") == "own" and not s.value("marked"), "Flux's labels alone do not get an object pruned")

print("back to Flux, and a second handover")
apply(components, "flux")
s.until("installing Flux again ends the translation", lambda: not s.get(APPS)["items"])
check(s.get(DEPLOYMENTS + "till") and s.get(DEPLOYMENTS + "same") and s.get(CONTROLLER)["spec"]["replicas"] == 1, "and deletes nothing")
s.kubectl("delete", "sources.skerry.io", "-A", "--all")
restart("--disable", "flux")
code, said = adopt("20s")
check(code != 0 and "has not translated" in said, "the command fails while nothing translates: " + said)
restart()
s.until("the CRDs start the translation after a restart", lambda: s.get(APPS + "ks.flux-system.apps"))
done()
