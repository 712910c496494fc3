#!/usr/bin/env python3
"""A bootstrapped Flux repository under --gitops: its objects, status, pruning, tenants, and the real controllers."""
import hashlib
import io
import json
import pathlib
import tarfile

from follower import APPS, HERE, OWN, Follower, config, git, manifest
from lib import check, done, poll

VERSIONS = {"GitRepository": "source.toolkit.fluxcd.io/v1", "HelmRepository": "source.toolkit.fluxcd.io/v1beta2",
            "Kustomization": "kustomize.toolkit.fluxcd.io/v1", "HelmRelease": "helm.toolkit.fluxcd.io/v2",
            "OCIRepository": "source.toolkit.fluxcd.io/v1",
            "ArtifactGenerator": "source.extensions.fluxcd.io/v1beta1", "Bucket": "source.toolkit.fluxcd.io/v1"}
CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/"
ROOT = {"kind": "GitRepository", "name": "flux-system"}
TEMPLATE = """apiVersion: v1
kind: ConfigMap
metadata: {name: {{ .Release.Name }}}
data:
  value: {{ .Chart.Version }} {{ .Values.a }} {{ .Values.b }} {{ kindOf .Values.c }} {{ .Capabilities.APIVersions.Has "example.com/v1" }}
"""


def flux(kind, name, ns="flux-system", **spec):
    return manifest(VERSIONS[kind], kind, name, ns=ns, spec=spec)


def kustomization(name, **spec):
    return flux("Kustomization", name, **{"sourceRef": ROOT, "path": name, "prune": True, "interval": "1h", **spec})


def path_of(kind, name="", ns="flux-system"):
    plural = kind.lower().removesuffix("y") + ("ies" if kind.endswith("y") else "s")
    return f"/apis/{VERSIONS[kind]}/namespaces/{ns}/{plural}/{name}".rstrip("/")


def reports(what, kind, name, status="True", says="", ns="flux-system", condition="Ready"):
    def holds():
        found = s.get(path_of(kind, name, ns))
        return any(c["type"] == condition and c["status"] == status and says in c["message"]
                   and c["observedGeneration"] == found["metadata"]["generation"]
                   for c in found.get("status", {}).get("conditions", [])) and found
    return s.until(what, holds)


def push(files):
    """Has only the Source of --gitops fetched: the commit may remove others."""
    made = git.commit(files)
    s.patch(OWN % "kube-system" + "sources/gitops", {"metadata": {"annotations": {"skerry.io/sync": made}}})
    return made


def crd(group, kind, versions, **metadata):
    plural = kind.lower() + "s"
    schema = {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}
    return {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition",
            "metadata": {"name": f"{plural}.{group}", **metadata},
            "spec": {"group": group, "scope": "Namespaced", "names": {"kind": kind, "plural": plural},
                     "versions": [{"name": v, "served": True, "storage": v == "v1", "schema": schema} for v in versions]}}


def workload(name, ns, **metadata):
    return {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name, "namespace": ns, **metadata},
            "spec": {"selector": {"matchLabels": {"app": name}}, "template": {
                "metadata": {"labels": {"app": name}}, "spec": {"containers": [{"name": "main", "image": "till:1"}]}}}}


def documents(*objects):
    return "".join(f"---\n{json.dumps(one)}\n" for one in objects)


def publish_chart():
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w:gz") as archive:
        for name, text in {"Chart.yaml": "{apiVersion: v2, name: till, version: 1.2.0}", "templates/a.yaml": TEMPLATE}.items():
            member = tarfile.TarInfo("till/" + name)
            member.size = len(text)
            archive.addfile(member, io.BytesIO(text.encode()))
    pathlib.Path(git.root, "till.tgz").write_bytes(out.getvalue())
    pathlib.Path(git.root, "index.yaml").write_text(
        "apiVersion: v1\nentries:\n  till:\n  - name: till\n    version: 1.2.0\n    urls: [till.tgz]\n"
        f"    digest: {hashlib.sha256(out.getvalue()).hexdigest()}\n")
    digest = "sha256:" + hashlib.sha256(out.getvalue()).hexdigest()
    layer = {"mediaType": "application/vnd.cncf.helm.chart.content.v1.tar+gzip", "digest": digest, "size": len(out.getvalue())}
    image = {"schemaVersion": 2, "mediaType": "application/vnd.oci.image.manifest.v1+json", "layers": [layer]}
    for name, content in {"blobs/" + digest: out.getvalue(), "manifests/1.2.0": json.dumps(image).encode()}.items():
        file = pathlib.Path(git.root, "v2/till", name)
        file.parent.mkdir(parents=True)
        file.write_bytes(content)


publish_chart()
git.commit({"clusters/north/plain.yaml": config("plain")})
s = Follower("--gitops", git.url(), "--gitops-path", "clusters/north", "--gitops-age-key-file", HERE + "/sealed/test-only.agekey")
s.becomes("a repository without Flux's objects is applied", "Synced")
check(not any("fluxcd" in one["metadata"]["name"] for one in s.get(CRDS)["items"]), "and installs none of Flux's CRDs")

print("a bootstrapped repository")
component = {"app.kubernetes.io/part-of": "flux", "app.kubernetes.io/component": "kustomize-controller"}
REAL_CRD = crd("kustomize.toolkit.fluxcd.io", "Kustomization", ["v1", "v1beta2"], labels=component)
RELEASE = flux("HelmRelease", "till", "shop", targetNamespace="front", install={"createNamespace": True}, test={"enable": True},
               chart={"spec": {"chart": "till", "version": "1.x", "sourceRef": {"kind": "HelmRepository", "name": "charts", "namespace": "flux-system"}}},
               dependsOn=[{"name": "first", "namespace": "flux-system"}], values={"b": "inline", "c": "inline"},
               valuesFrom=[{"kind": "ConfigMap", "name": "values"}, {"kind": "ConfigMap", "name": "values", "valuesKey": "c", "targetPath": "c"}],
               postRenderers=[{"kustomize": {"patches": [{"patch": "{apiVersion: v1, kind: ConfigMap, metadata: {name: front-till}, data: {patched: 'yes'}}"}]}}])
commit = push({
    ".sourceignore": "*.draft.yaml\n",
    "clusters/north/flux-system/kustomization.yaml": "resources: [gotk-components.yaml, gotk-sync.yaml]\n",
    "clusters/north/flux-system/gotk-components.yaml": manifest("v1", "Namespace", "flux-system") + documents(
        REAL_CRD, workload("kustomize-controller", "flux-system", labels=component)),
    "clusters/north/flux-system/gotk-sync.yaml": kustomization("flux-system", path="./clusters/north") + flux(
        "GitRepository", "flux-system", url="ssh://git@git.invalid/fleet", ref={"branch": "main"}, secretRef={"name": "flux-system"}),
    "clusters/north/all.yaml": "".join([
        flux("ArtifactGenerator", "parts", sources=[{"alias": "repo", **ROOT}], artifacts=[
            {"name": "apps", "copy": [{"from": "@repo/apps/**", "to": "@artifact/moved/"}]}]),
        kustomization("base", targetNamespace="shop", decryption={"provider": "sops", "secretRef": {"name": "sops-age"}},
                      images=[{"name": "till", "newTag": "2"}], components=["../extra"],
                      postBuild={"substitute": {"site": "north"}, "substituteFrom": [{"kind": "ConfigMap", "name": "settings"}]}),
        kustomization("apps", sourceRef={"kind": "ExternalArtifact", "name": "apps"}, path="./moved", wait=True, dependsOn=[{"name": "base"}]),
        flux("HelmRepository", "charts", url=git.base), flux("Bucket", "files"),
        manifest("v1", "ConfigMap", "settings", ns="flux-system", data={"site": "overridden", "count": "3"})]),
    "base/objects.yaml": manifest("v1", "Namespace", "shop") + config("site", "${site^}-${absent:=x}-$${kept}") + config("mover") + config("goner"),
    "base/till.yaml": documents(workload("till", "default")).replace('"spec": {"sel', '"spec": {"replicas": "${count}", "sel'),
    "base/secret.yaml": pathlib.Path(HERE, "sealed/secret.yaml").read_text(),
    "base/next.draft.yaml": config("draft"),
    "extra/kustomization.yaml": "{apiVersion: kustomize.config.k8s.io/v1alpha1, kind: Component, resources: [../outside.yaml]}",
    "outside.yaml": config("of-component"),
    "apps/release.yaml": RELEASE + manifest("v1", "ConfigMap", "values", ns="shop", data={"values.yaml": "{a: from, b: from}", "c": "7"}),
    "charts/first/Chart.yaml": "{apiVersion: v2, name: first, version: 0.1.0}",
    "charts/first/crds/widgets.yaml": documents(crd("example.com", "Widget", ["v1"]))})
reports("a Kustomization without wait is ready although its Deployment is not", "Kustomization", "base", says=commit)
reports("the cluster's own Kustomization is ready", "Kustomization", "flux-system", says=commit)
check(not s.get("/apis/apps/v1/namespaces/flux-system/deployments")["items"], "no controller is installed")
reports("--gitops takes the place of the GitRepository's URL", "GitRepository", "flux-system", says="spec.url", condition="IgnoredFields")
reports("a kind without effect says so", "Bucket", "files", says="Bucket", condition="Unsupported")
check(s.value("site", "shop") == "North-x-${kept}", "variables are substituted")
till = s.get("/apis/apps/v1/namespaces/shop/deployments/till")
check(till["spec"]["replicas"] == 3 and till["spec"]["template"]["spec"]["containers"][0]["image"] == "till:2", "also as a number, and images are set")
check(till["metadata"]["labels"]["kustomize.toolkit.fluxcd.io/name"] == "base", "objects have Flux's labels")
check(s.value("of-component", "shop") and not s.value("draft", "shop"), "components and .sourceignore apply")
check(s.get("/api/v1/namespaces/shop/secrets/bank").get("data", {}).get("pin"), "SOPS files are decrypted")

print("HelmReleases")
reports("a HelmRelease waits for one in another namespace", "HelmRelease", "till", "False", "first", "shop")
reports("and a Kustomization with wait waits for it", "Kustomization", "apps", "Unknown", "HelmRelease shop/till")
push({"clusters/north/first.yaml": flux("HelmRelease", "first", chart={"spec": {"chart": "./charts/first", "sourceRef": ROOT}})})
release = reports("then it is installed", "HelmRelease", "till", ns="shop")
check(release["status"]["lastAttemptedRevision"] == "1.2.0", "its status has the chart's version")
check(s.get("/api/v1/namespaces/front/configmaps/front-till")["data"] == {"value": "1.2.0 from inline int64 true", "patched": "yes"},
      "with values in Flux's order, its dependency's kinds and its post-renderer")
reports("a field without effect is named", "HelmRelease", "till", says="spec.test", ns="shop", condition="IgnoredFields")
reports("the Kustomization is ready with it", "Kustomization", "apps")
OCI = {"url": git.base.replace("http:", "oci:") + "/till", "insecure": True, "ref": {"tag": "1.2.0"}}
push({"clusters/north/oci.yaml": flux("OCIRepository", "till", **OCI)
        + flux("HelmRelease", "from-oci", chartRef={"kind": "OCIRepository", "name": "till"}, values={"a": "x", "b": "y", "c": "z"})})
s.until("a chartRef takes the chart from an OCIRepository", lambda: s.value("from-oci", "flux-system") == "1.2.0 x y string true")
s.patch(path_of("OCIRepository", "till"), {"spec": {"verify": {"provider": "cosign"}}})
reports("a signature that cannot be verified is not ignored", "OCIRepository", "till", "False", "spec.verify")
check(s.get(OWN % "kube-system" + "sources/ocirepo.flux-system.till")["spec"].get("suspend"), "and nothing more is fetched")
push({"clusters/north/oci.yaml": None})
s.until("a source and its HelmRelease are removed together", lambda: not s.value("from-oci", "flux-system") and not s.get(APPS + "hr.flux-system.from-oci"))

print("suspend, reconcile and prune")
s.patch(path_of("Kustomization", "base"), {"spec": {"suspend": True}})
s.becomes("suspend reaches the Application", "Suspended", name="ks.flux-system.base")
uid = s.get("/api/v1/namespaces/shop/configmaps/mover")["metadata"]["uid"]
commit = git.commit({"base/objects.yaml": manifest("v1", "Namespace", "shop") + config("site", "new"), "apps/mover.yaml": config("mover", "2", ns="shop")})
s.patch(path_of("GitRepository", "flux-system"), {"metadata": {"annotations": {"reconcile.fluxcd.io/requestedAt": "once"}}})
s.until("a request to reconcile is answered", lambda: s.get(path_of("GitRepository", "flux-system"))["status"].get("lastHandledReconcileAt") == "once")
check(s.get(path_of("GitRepository", "flux-system"))["status"]["artifact"]["revision"].endswith(commit), "with the new commit")
s.becomes("the suspended one sees it", "Suspended", commit, "ks.flux-system.base")
check(s.value("site", "shop") != "new", "and does not apply it")
s.patch(path_of("Kustomization", "base"), {"spec": {"suspend": None}})
s.until("after resume it prunes", lambda: not s.value("goner", "shop") and s.value("mover", "shop") == "2")
check(s.get("/api/v1/namespaces/shop/configmaps/mover")["metadata"]["uid"] == uid, "an object that moved to another Kustomization is not deleted")
push({"apps/mover.yaml": None, "clusters/north/heir.yaml": kustomization("heir", sourceRef={"kind": "GitRepository", "name": "absent"}),
        "heir/mover.yaml": config("mover", "3", ns="shop")})
s.becomes("a Kustomization that cannot be translated defers pruning", "PruneDeferred", name="ks.flux-system.apps", says="flux-system/heir")
push({"clusters/north/heir.yaml": kustomization("heir", prune=False, healthChecks=[{"kind": "Deployment", "name": "till", "namespace": "shop"}])})
reports("healthChecks name what is waited for", "Kustomization", "heir", "Unknown", "Deployment shop/till")
check(s.get("/api/v1/namespaces/shop/configmaps/mover")["metadata"]["uid"] == uid and s.value("mover", "shop") == "3", "and it takes the object over")
push({"clusters/north/heir.yaml": None, "apps/release.yaml": None, "apps/other.yaml": config("other", ns="shop")})
s.until("a HelmRelease that is removed is uninstalled",
        lambda: not s.value("front-till", "front") and not s.get(path_of("HelmRelease", "till", "shop")) and not s.get(APPS + "hr.shop.till"))
s.until("a Kustomization is removed", lambda: not s.get(path_of("Kustomization", "heir")))
check(s.value("mover", "shop") == "3", "and with prune: false its objects stay")

print("tenants")
RBAC = "rbac.authorization.k8s.io/v1"
commit = push({
    "clusters/north/team.yaml": manifest("v1", "Namespace", "team", {"skerry.io/source-hosts": "127.0.0.1"}) + manifest("v1", "ServiceAccount", "dev", ns="team")
    + manifest(RBAC, "RoleBinding", "dev", ns="team", subjects=[{"kind": "ServiceAccount", "name": "dev", "namespace": "team"}],
               roleRef={"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "cluster-admin"})
    + kustomization("team", ns="team", serviceAccountName="dev", sourceRef={**ROOT, "namespace": "flux-system"}, dependsOn=[{"name": "base", "namespace": "flux-system"}])
    + kustomization("steered", sourceRef={"kind": "GitRepository", "name": "own", "namespace": "team"}, path="escape")
    + kustomization("administrators", ns="team", sourceRef={**ROOT, "namespace": "flux-system"}, path="inside", targetNamespace="default"),
    "team/flux.yaml": flux("GitRepository", "own", "team", url=git.url(), ref={"branch": "main"})
    + kustomization("inside", ns="team", sourceRef={"kind": "GitRepository", "name": "own"}, serviceAccountName="dev")
    + kustomization("escape", ns="team", sourceRef={"kind": "GitRepository", "name": "own"})
    + kustomization("across", ns="team", sourceRef={**ROOT, "namespace": "flux-system"}, path="inside", serviceAccountName="dev"),
    "inside/a.yaml": config("inside"), "escape/a.yaml": config("escaped", ns="kube-system")})
reports("a Kustomization is applied as its ServiceAccount", "Kustomization", "team", ns="team")
reports("and so is a tenant's own", "Kustomization", "inside", ns="team")
reports("one without a ServiceAccount does not act as the administrator", "Kustomization", "escape", "False", "serviceaccount:team:default", "team")
reports("a tenant cannot use another namespace's source", "Kustomization", "across", "False", "may not refer", "team")
reports("nor steer an administrator's Kustomization", "Kustomization", "steered", "False", "a tenant wrote")
check(s.value("inside", "team") and not s.value("escaped", "kube-system"), "so it writes only to its namespace")
token = s.must("POST", "/api/v1/namespaces/team/serviceaccounts/dev/token", {"spec": {}})["status"]["token"]


def as_tenant(name, change):
    def attempt():
        found = s.get(path_of("Kustomization", name, "team"))
        change(found)
        code = s.call("PUT", path_of("Kustomization", name, "team"), found, token=token)[0]
        return code != 409 and code
    return poll(attempt)


check(as_tenant("administrators", lambda o: o["spec"].update(path="escape")) == 403, "a tenant cannot change an administrator's object in its namespace")
check(s.call("DELETE", path_of("Kustomization", "administrators", "team"), None, token=token)[0] == 403, "or delete it")
check(as_tenant("team", lambda o: o["metadata"]["annotations"].update({"reconcile.fluxcd.io/requestedAt": "now"})) == 200, "but may have it reconciled")
check(as_tenant("escape", lambda o: o["metadata"]["annotations"].pop("skerry.io/written-by-tenant")) == 200
      and "skerry.io/written-by-tenant" in s.get(path_of("Kustomization", "escape", "team"))["metadata"]["annotations"], "its mark cannot be removed")
check(s.make("Source", "thief", "team", token, git={"url": git.url()}, secretRef={"name": "gitops-age"}, secretNamespace="kube-system") == 403,
      "its Source cannot name another namespace's Secret")

print("a restart")
before = s.get(APPS + "ks.flux-system.base")["metadata"]["uid"]
s.stop()
commit = git.commit({"inside/a.yaml": config("inside", "2")})
s.start()
reports("translation goes on", "Kustomization", "team", says=commit, ns="team")
check(s.get(APPS + "ks.flux-system.base")["metadata"]["uid"] == before, "with the same Applications")

print("the real controllers")
name = REAL_CRD["metadata"]["name"]
REAL_CRD["metadata"]["resourceVersion"] = s.get(CRDS + name)["metadata"]["resourceVersion"]
s.must("PUT", CRDS + name, REAL_CRD)
s.until("with their CRD installed, what was generated goes",
        lambda: [one["metadata"]["name"] for one in s.get("/apis/skerry.io/v1/applications")["items"]] == ["gitops"] and not s.get(OWN % "team" + "sources")["items"])
s.until("and so do the finalizers", lambda: not s.get(path_of("Kustomization", "base"))["metadata"].get("finalizers"))
check(s.value("site", "shop") == "new" and s.value("inside", "team"), "the applied objects stay")
done()
