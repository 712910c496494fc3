#!/usr/bin/env python3
"""A repository for Argo CD: Applications, hooks, manual sync, projects, ApplicationSets, deletion and tenants."""
import hashlib
import io
import json
import pathlib
import tarfile

from follower import APPS, Follower, config, deployment, git, job, manifest
from lib import check, done

ARGO = "/apis/argoproj.io/v1alpha1/namespaces/%s/"
HERE = "https://kubernetes.default.svc"
AUTOMATED = {"automated": {"prune": True, "selfHeal": True}, "retry": {"limit": 0}, "syncOptions": ["CreateNamespace=true"]}
HOOK = "argocd.argoproj.io/hook"


def spec(path, **more):
    return {"project": "default", "destination": {"server": HERE, "namespace": path}, "syncPolicy": AUTOMATED,
            "source": {"repoURL": git.url("work"), "targetRevision": "HEAD", "path": path}, **more}


def application(name, cascade=True, **more):
    metadata = {"name": name, "namespace": "argocd", "finalizers": ["resources-finalizer.argocd.argoproj.io"] * cascade}
    return json.dumps({"apiVersion": "argoproj.io/v1alpha1", "kind": "Application", "metadata": metadata, "spec": spec(name, **more)})


def generated_hook(prefix, phase):
    return "---\n%s\n" % json.dumps({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"generateName": prefix, "annotations": {HOOK: phase}}})


def publish_oci_chart(name):
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode="w:gz") as archive:
        for path, text in {"Chart.yaml": "{apiVersion: v2, name: %s, version: 1.0.0}" % name, "templates/a.yaml": config("a")}.items():
            member = tarfile.TarInfo(name + "/" + path)
            member.size = len(text)
            archive.addfile(member, io.BytesIO(text.encode()))
    digest = "sha256:" + hashlib.sha256(out.getvalue()).hexdigest()
    layer = {"mediaType": "application/vnd.cncf.helm.chart.content.v1.tar+gzip", "digest": digest, "size": len(out.getvalue())}
    image = {"schemaVersion": 2, "mediaType": "application/vnd.oci.image.manifest.v1+json", "layers": [layer]}
    for path, content in {"blobs/" + digest: out.getvalue(), "manifests/1.0.0": json.dumps(image).encode()}.items():
        file = pathlib.Path(git.root, "v2", name, path)
        file.parent.mkdir(parents=True)
        file.write_bytes(content)
    return git.base.replace("http:", "oci:") + "/" + name


def names(ns, prefix):
    return [item["metadata"]["name"] for item in s.get("/api/v1/namespaces/%s/configmaps" % ns).get("items", [])
            if item["metadata"]["name"].startswith(prefix)]


def argo(name, ns="argocd"):
    return s.get(ARGO % ns + "applications/" + name)


def reports(name, sync, words="", ns="argocd"):
    def status():
        got = argo(name, ns).get("status", {})
        return got.get("sync", {}).get("status") == sync and words in json.dumps(got) and got
    return s.until("%s is %s %s" % (name, sync, words), status)


git.commit({
    "shop/a.yaml": config("a") + deployment("web") + generated_hook("migrate-", "PreSync") + generated_hook("alarm-", "SyncFail")
    + config("farewell", notes={HOOK: "PostDelete"}) + config("never", notes={HOOK: "Skip"}),
    "shop/b.yaml": config("b"), "shop/below/c.yaml": config("c"), "shop/package.json": '{"name": "shop"}',
    "manual/a.yaml": config("a"), "values/till.yaml": "value: from-git",
    "tenants/north/a.yaml": config("a"), "tenants/south/a.yaml": config("a"),
    "limited/a.yaml": config("a") + config("outside", ns="default"), "jsonnet/main.jsonnet": "[]"}, repo="work")
git.commit({"till/Chart.yaml": "{apiVersion: v2, name: till, version: 1.0.0}",
            "till/templates/a.yaml": config("{{ .Release.Name }}", "{{ .Values.value }}-{{ .Values.more }}")}, repo="charts")
tenants = {"goTemplate": True, "generators": [{"git": {"repoURL": git.url("work"), "revision": "HEAD", "directories": [{"path": "tenants/*"}]}}],
           "template": {"metadata": {"name": "{{.path.basename}}"},
                        "spec": spec("{{.path.path}}", destination={"name": "in-cluster", "namespace": "{{.path.basename}}"})}}
git.commit({
    "shop.json": application("shop"), "manual.json": application("manual", False, syncPolicy={"syncOptions": ["CreateNamespace=true"]}),
    "till.json": application("till", sources=[
        {"repoURL": git.url("charts"), "path": "till",
         "helm": {"valueFiles": ["$values/values/till.yaml"], "parameters": [{"name": "more", "value": "$ARGOCD_APP_NAME"}]}},
        {"repoURL": git.url("work"), "ref": "values"}]),
    "set.yaml": manifest("argoproj.io/v1alpha1", "ApplicationSet", "tenants", ns="argocd", spec=tenants)})
s = Follower("--gitops", git.url())


def push_work(files):
    commit = git.commit(files, repo="work")
    s.patch(ARGO % "argocd" + "applications/shop", {"metadata": {"annotations": {"argocd.argoproj.io/refresh": "normal"}}})
    return commit


print("applications")
status = reports("shop", "Synced", "Succeeded")
check(status["health"]["status"] == "Progressing", "a sync ends without waiting for the pods of its last wave")
check(s.value("a", "shop") and not s.value("c", "shop") and not names("shop", "never"), "a directory is not read recursively")
check(len(names("shop", "migrate-")) == 1 and not names("shop", "alarm-"), "the PreSync hook has run, and SyncFail has not")
check("shop/package.json" in str(s.get(APPS + "argo-shop")["status"]["notes"]), "a skipped file is noted")
s.until("a chart gets values from another repository", lambda: s.value("till", "till") == "from-git-till")
s.until("a set has an Application for each directory", lambda: s.value("a", "north") and s.value("a", "south"))
reports("manual", "OutOfSync")
check(not s.value("a", "manual"), "nothing is applied without a sync")
s.patch(ARGO % "argocd" + "applications/manual", {"operation": {"sync": {}}})
reports("manual", "Synced", "Succeeded")
check(s.value("a", "manual") and "operation" not in argo("manual"), "an operation applies it and is removed")

url = publish_oci_chart("packed")
s.must("POST", "/api/v1/namespaces/argocd/secrets", {"metadata": {"name": "registry", "labels": {"argocd.argoproj.io/secret-type": "repository"}},
                                                     "stringData": {"url": url, "insecureOCIForceHttp": "true"}})
s.push({"packed.json": application("packed", source={"repoURL": url, "path": ".", "targetRevision": "1.0.0"})})
s.until("a chart at an OCI URL is rendered", lambda: s.value("a", "packed"))

print("a commit")
commit = push_work({"shop/b.yaml": None, "manual/a.yaml": config("a", "2"), "values/till.yaml": "value: newer",
                    "tenants/south/a.yaml": None, "tenants/west/a.yaml": config("a")})
reports("shop", "Synced", commit)
check(not s.value("b", "shop") and len(names("shop", "migrate-")) == 2, "it prunes, and the hook runs under a new name")
s.until("the included Source is followed", lambda: s.value("till", "till") == "newer-till")
s.until("the set follows its directories", lambda: s.value("a", "west") and not argo("south") and not s.value("a", "south"))
reports("manual", "OutOfSync", commit)
check(s.value("a", "manual") == "1", "the manual Application waits again")
push_work({"shop/job.yaml": job("fails", {HOOK: "PostSync", "argocd.argoproj.io/sync-wave": "1"}, activeDeadlineSeconds=1),
           "shop/a.yaml": config("a") + generated_hook("alarm-", "SyncFail") + config("farewell", notes={HOOK: "PostDelete"})})
s.until("a failed hook starts the SyncFail hook", lambda: names("shop", "alarm-"))
s.until("and is reported", lambda: argo("shop")["status"]["operationState"]["phase"] == "Failed")
check(len(names("shop", "alarm-")) == 1, "it runs once")

print("deletion")
s.push({"shop.json": None, "manual.json": None})
s.until("the Applications are pruned", lambda: not argo("shop") and not argo("manual"))
check(not s.value("a", "shop") and s.value("farewell", "shop"), "with the finalizer the objects go, and PostDelete runs")
check(s.value("a", "manual"), "without it they stay")

print("refusals")
project = {"sourceRepos": ["*"], "destinations": [{"server": "*", "namespace": "limited"}]}
s.push({"project.yaml": manifest("argoproj.io/v1alpha1", "AppProject", "team", ns="argocd", spec=project),
        "limited.json": application("limited", project="team"), "jsonnet.json": application("jsonnet"),
        "far.json": application("far", destination={"server": "https://elsewhere.example.com"})})
reports("limited", "Unknown", "the AppProject team does not permit the namespace")
check(not s.value("outside") and not s.value("a", "limited"), "nothing of an Application is applied that exceeds its project")
reports("jsonnet", "Unknown", "Jsonnet is not supported")
reports("far", "Unknown", "is not this cluster")

print("a project confines the Applications that its Applications create")
inner = spec("manual", destination={"server": HERE, "namespace": "default"})
own_crd = manifest("apiextensions.k8s.io/v1", "CustomResourceDefinition", "applications.argoproj.io")
controller = json.loads(deployment("argocd-server")[4:])
controller["metadata"]["labels"] = {"app.kubernetes.io/part-of": "argocd"}
git.commit({"limited/a.yaml": manifest("argoproj.io/v1alpha1", "Application", "inner", spec=inner),
            "argocd/install.yaml": own_crd + config("argocd-cm"), "argocd/server.json": json.dumps(controller)}, repo="work")
s.push({"argocd.json": application("argocd")})
reports("inner", "Unknown", ns="limited")
s.until("it acts as a tenant", lambda: s.get("/apis/skerry.io/v1/namespaces/limited/applications")["items"])
check(not s.value("a"), "and writes nothing outside the project")
reports("argocd", "Synced", "argocd-cm")
check(not s.get("/apis/apps/v1/namespaces/argocd/deployments")["items"], "of Argo CD itself only the configuration is applied")

print("tenants")
s.namespace("team")
s.patch("/api/v1/namespaces/team", {"metadata": {"annotations": {"skerry.io/source-hosts": "127.0.0.1"}}})
s.must("POST", "/apis/rbac.authorization.k8s.io/v1/clusterroles", {
    "metadata": {"name": "everything"}, "rules": [{"apiGroups": ["*"], "resources": ["*"], "verbs": ["*"]}]})
token = s.account_token("team", "dev", "everything")
body = {"apiVersion": "argoproj.io/v1alpha1", "kind": "Application", "metadata": {"name": "own"},
        "spec": spec("manual", destination={"server": HERE, "namespace": "kube-system"})}
s.until("a tenant may create an Application", lambda: s.call("POST", ARGO % "team" + "applications", body, token=token)[0] == 201)
s.until("it acts as the ServiceAccount of its namespace", lambda: "system:serviceaccount:team:default" in json.dumps(argo("own", "team")))
check(not s.value("a", "kube-system"), "and so writes nothing elsewhere")
done()
