#!/usr/bin/env python3
"""The settings and annotations with which users of Flux and Argo CD protect objects, ignore drift, and skip or repeat hooks."""
from applying import config_map, create, deployment, documents, finish_pods, job, resource
from follower import APPS, CORE, DEPLOYMENTS, Follower, git
from lib import check, done

SOURCE = {"kind": "GitRepository", "name": "work"}
POLICY, HOOK = "kustomize.toolkit.fluxcd.io/", "helm.sh/hook"
RELEASE = "/apis/helm.toolkit.fluxcd.io/v2/namespaces/default/helmreleases/till"
CLAIM = {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}


def create_release(reason="Synced", **spec):
    create(s, "HelmRelease", "till", chart={"spec": {"chart": "./chart", "sourceRef": SOURCE, "reconcileStrategy": "Revision"}}, **spec)
    s.becomes("and is " + reason, reason, name="hr.default.till")


def delete_release():
    s.admin("DELETE", RELEASE)
    s.until("the HelmRelease is deleted", lambda: not s.get(RELEASE))
    runs.clear()


def upgrade(what, *objects, reason="Synced"):
    s.becomes(what, reason, s.push({"chart/templates/a.yaml": documents(*objects)}), "hr.default.till")


def edit(name, **data):
    s.patch(CORE + "configmaps/" + name, {"data": data})


def reconcile(request, *annotations):
    s.patch(RELEASE, {"metadata": {"annotations": {"reconcile.fluxcd.io/" + name: request for name in ("requestedAt", *annotations)}}})
    s.until("the request is handled", lambda: s.get(RELEASE)["status"].get("lastHandledReconcileAt") == request)


def labeled(one, key, value):
    return one | {"metadata": one["metadata"] | {"labels": {POLICY + key: value}}}


def with_pod(workload, **fields):
    workload["spec"]["template"]["spec"].update(fields)
    return workload


def forced(host):
    return labeled(with_pod(job("forced", notes={POLICY + "prune": "disabled"}), hostname=host), "force", "Enabled")


def vendored(value, fixed):
    return [config_map("vendored", value, {HOOK: "pre-install"}), config_map("seeded", "1", {HOOK: "pre-install", "version": value}),
            config_map("fixed", fixed, {HOOK: "pre-install"}) | {"immutable": True}, config_map("each", "1", {HOOK: "pre-install,post-install,pre-upgrade"})]


def ignoring(value):
    return [config_map("part") | {"data": {"value": value, "own": "unset"}}, config_map("whole", value, {"own": "yes"}), config_map("plain", value),
            config_map("exempt", value, {"helm.toolkit.fluxcd.io/driftDetection": "disabled"})]


GUARDS = {"prune": {POLICY + "prune": "Disabled"}, "ssa": {POLICY + "ssa": "Ignore"}, "keep": {"helm.sh/resource-policy": "Keep"}}
git.commit({"chart/Chart.yaml": "{apiVersion: v2, name: till, version: 1.0.0}", "chart/templates/a.yaml": documents(*ignoring("1")),
            "plain/a.yaml": documents(*(config_map(name, notes=notes) for name, notes in GUARDS.items()), config_map("unguarded"), forced("a"), *vendored("1", "1"),
                                      labeled(config_map("once"), "ssa", "IfNotPresent"), with_pod(deployment("till", replicas=0), serviceAccountName="own"))})
s = Follower("--gitops-kinds", "flux,argo-cd")
runs = finish_pods(s)
create(s, "GitRepository", "work", url=git.url(), ref={"branch": "main"})
create(s, "Kustomization", "plain", sourceRef=SOURCE, path="plain", prune=True, wait=True, targetNamespace="default")
s.becomes("and applied", "Synced", name="ks.default.plain")
for name in "vendored", "each":
    s.must("DELETE", CORE + "configmaps/" + name)
s.until("hooks that are deleted after the installation are created again", lambda: s.value("vendored") == s.value("each") == "1")
edit("seeded", value="edited")
KEPT = (forced("b"), labeled(config_map("once", "2"), "ssa", "IfNotPresent"), deployment("till", replicas=0))
for fixed, reason, health in ("2", "Drifted", "Degraded"), ("1", "Synced", "Healthy"):
    commit = s.push({"plain/a.yaml": documents(*KEPT, *vendored("2", fixed))})
    status = s.becomes(f"a commit removes objects, and gives an immutable install hook the value {fixed}", reason, commit, "ks.default.plain")
    check(status["health"] == health, f"which is {health}: {status['message']}")
s.push({"plain/a.yaml": documents(*KEPT, *(labeled(one, "force", "enabled") for one in vendored("2", "3")))})
s.until("with force, it is replaced", lambda: s.value("fixed") == "3")
check((s.value("vendored"), s.value("seeded")) == ("2", "edited"), "an install hook is updated but keeps edits")
check(all(map(s.value, GUARDS)) and not s.value("unguarded"), "guards count in any letter case")
check(s.value("once") == "1" and runs == ["forced"] * 2, f"and so do policies in labels: {runs}")
check("serviceAccountName" not in s.get(DEPLOYMENTS + "till")["spec"]["template"]["spec"], "a removed serviceAccountName is gone")
commit = s.push({"plain/b.yaml": documents(resource("v1", "PersistentVolumeClaim", "unbound", spec=CLAIM | {"storageClassName": "typo"}))})
check(s.becomes("a claim lacks its class", "Synced", commit, "ks.default.plain", says="no StorageClass typo")["health"] != "Healthy", "which is not healthy")

IGNORED = ("part", "whole", "exempt")
create_release(upgrade={"remediation": {"remediateLastFailure": True}}, driftDetection={"mode": "enabled", "ignore": [
    {"paths": ["/data/value", "/data/own"], "target": {"kind": "(Secret|ConfigMap)", "name": "pa.*"}},
    {"paths": ["/data"], "target": {"name": "(lain|pla)"}}, {"paths": [""], "target": {"annotationSelector": "own=yes"}},
    {"paths": ["/data"], "target": {"group": "apps"}}, {"paths": ["/data"], "target": {"namespace": "other"}},
    {"paths": [""], "target": {"labelSelector": "tier=cache"}}]})
for name in *IGNORED, "plain":
    edit(name, value="edited", own="set")
s.until("rules for another group, namespace or label hide no drift", lambda: s.value("plain") == "1")
reconcile("a")
check({s.value(name) for name in IGNORED} == {"edited"}, "ignored paths and objects keep their edits")
upgrade("an upgrade changes them", *ignoring("2"))
check({s.value(name) for name in IGNORED} == {"2"} and s.get(CORE + "configmaps/part")["data"]["own"] == "set", "it writes only the paths that it changes")
upgrade("the next one fails", *ignoring("3"), job("check", "Failed", {HOOK: "post-upgrade"}), reason="RolledBack")
s.until("and its rollback writes them too", lambda: {s.value(name) for name in IGNORED} == {"2"})
s.patch(RELEASE, {"spec": {"suspend": True}})
s.becomes("it is suspended", "Suspended", name="hr.default.till")
s.patch(RELEASE, {"spec": {"suspend": False}})
s.until("resuming it tries again", lambda: runs.count("check") == 2)

HOOKS = [job(event, "Failed" if event == "delete" else "Succeeded", {HOOK: "pre-" + event}) for event in ("install", "upgrade", "delete")]
upgrade("a hook hangs", config_map("plain"), job("hanging", "Pending", {HOOK: "pre-upgrade"}), reason="Progressing")
s.until("in its pod", lambda: "hanging" in runs)
upgrade("and delays the next commit", config_map("plain", "{{ .Release.IsUpgrade }}"), *HOOKS, reason="HookRunning")
s.patch(RELEASE, {"spec": {"upgrade": {"disableHooks": True}}})
reconcile("waiting")
s.becomes("even one without hooks", "HookRunning", name="hr.default.till")
s.must("DELETE", "/apis/batch/v1/namespaces/default/jobs/hanging?propagationPolicy=Background")
s.becomes("until it is deleted", "Synced", name="hr.default.till")
s.must("DELETE", RELEASE)
s.becomes("a delete hook fails", "Deleting", name="hr.default.till", says="to run the hook again")
s.until("so the HelmRelease is not ready", lambda: [one["status"] for one in s.get(RELEASE)["status"]["conditions"]] == ["False"])
s.patch(RELEASE, {"spec": {"uninstall": {"disableHooks": True}}})
delete_release()

create_release(install={"disableHooks": True, "timeout": "30m"}, upgrade={"timeout": "10m"}, uninstall={"disableHooks": True})
check(s.get(APPS + "hr.default.till")["spec"]["installTimeout"] == "1800s", "with its own timeout")
edit("plain", value="edited")
reconcile("b")
check(s.value("plain") == "edited" and not runs, f"no install hook has run, and `flux reconcile` keeps an edit: {runs}")
reconcile("c", "forceAt")
s.until("with --force, it upgrades", lambda: s.value("plain") == "true" and runs == ["upgrade"])

upgrade("the chart gets a claim", config_map("plain"), HOOKS[0], resource("v1", "PersistentVolumeClaim", "data", spec=CLAIM))
delete_release()
create_release()
check(not runs, f"a release that returns to its claim runs no install hook: {runs}")
delete_release()
s.kubectl("delete", "pvc", "data")
create_release()
check(runs == ["install"], f"unless the claim was deleted: {runs}")
delete_release()
s.must("DELETE", "/api/v1/namespaces/kube-system/configmaps/removed-applications")
create_release("RestoreUndecided")
s.patch(APPS + "hr.default.till", {"metadata": {"annotations": {"skerry.io/install-hooks": "skip"}}})
s.becomes("without a record of the removal, a user decides", "Synced", name="hr.default.till")
check(not runs, "before the hook runs")
s.push({"chart/templates/b.yaml": "{{ if .Release.IsInstall }}\n" + documents(job("seed")) + "{{ end }}"})
upgrade("a plain Job replaces the hook", config_map("plain"), resource("v1", "PersistentVolumeClaim", "data", spec=CLAIM))
delete_release()
create_release()
check(not runs, f"and does not run on the claim either: {runs}")

s.namespace("argocd")
git.commit({"optional/Chart.yaml": "{apiVersion: v2, name: optional, version: 1.0.0}",
            "optional/templates/a.yaml": documents(config_map("always", "{{ randAlpha 9 }}"), HOOKS[1]),
            "optional/templates/b.yaml": '{{ if has "bitnami.com/v1" .Capabilities.APIVersions }}\n' + documents(config_map("optional")) + "{{ end }}",
            "argo/a.yaml": documents(resource("bitnami.com/v1", "SealedSecret", "key"), config_map("later", notes={"argocd.argoproj.io/sync-wave": "1"}))})
ARGO = {"syncPolicy": {"automated": {"selfHeal": True}}, "destination": {"name": "in-cluster", "namespace": "default"}}
create(s, "Application", "optional", "argocd", source={"repoURL": git.url(), "path": "optional"}, **ARGO)
s.becomes("and synced", "Synced", name="argo-optional")
for name in "unhealed", "waiting":
    s.namespace(name)
    create(s, "Application", name, "argocd", source={"repoURL": git.url(), "path": "optional"}, syncPolicy={"automated": {}},
           destination={"name": "in-cluster", "namespace": name})
    s.becomes("without self-heal", "Synced", name="argo-" + name)
before = (s.value("always"), len(runs))
s.must("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", resource("apiextensions.k8s.io/v1", "CustomResourceDefinition", "sealedsecrets.bitnami.com", spec={
    "group": "bitnami.com", "scope": "Namespaced", "names": {"kind": "SealedSecret", "plural": "sealedsecrets"},
    "versions": [{"name": "v1", "served": True, "storage": True, "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}]}))
s.until("self-heal adds what a chart renders for a new CRD", lambda: s.value("optional"))
s.becomes("and ends", "Synced", name="argo-optional")
check((s.value("always"), len(runs)) == before, "without a hook or a new random value")
s.until("without self-heal, the object is reported", lambda: s.get(APPS + "argo-unhealed")["status"]["health"] == "Missing")
message = s.get(APPS + "argo-unhealed")["status"]["message"]
check("ConfigMap unhealed/optional" in message, f"by name: {message}")
s.gitops(*message.split("again: skerry gitops ")[1].split())
s.until("and the printed command creates it", lambda: s.get("/api/v1/namespaces/unhealed/configmaps/optional"))
s.until("which is healthy", lambda: s.get(APPS + "argo-unhealed")["status"]["health"] == "Healthy")
s.until("the other one still lacks it", lambda: s.get(APPS + "argo-waiting")["status"]["health"] == "Missing")
s.push({"README.md": "unrelated"})
s.until("until the next commit", lambda: s.get("/api/v1/namespaces/waiting/configmaps/optional"))
create(s, "Application", "shop", "argocd", source={"repoURL": git.url(), "path": "argo"}, **ARGO, ignoreDifferences=[
           {"kind": "ConfigMap", "managedFieldsManagers": ["operator"]},
           {"group": "*.example", "kind": "*", "jsonPointers": ["/data"]}, {"kind": "ConfigMap", "namespace": "other", "jsonPointers": ["/data"]}])
s.becomes("Argo CD's next wave waits for a SealedSecret", "Progressing", name="argo-shop", says="SealedSecret default/key")
for synced, health in ("False", "Degraded"), ("True", "Healthy"):
    check(not s.value("later"), "the wave has not begun")
    s.patch("/apis/bitnami.com/v1/namespaces/default/sealedsecrets/key", {"status": {"conditions": [{"type": "Synced", "status": synced}]}})
    s.until(f"Synced={synced} is {health}", lambda health=health: s.get(APPS + "argo-shop")["status"]["health"] == health)
edit("later", value="edited")
s.until("its rules for another group or namespace hide no drift", lambda: s.value("later") == "1")
s.patch(CORE + "configmaps/later?fieldManager=operator", {"data": {"value": "managed"}})
s.patch(CORE + "configmaps/later", {"metadata": {"annotations": {"argocd.argoproj.io/sync-wave": "9"}}})
s.until("other drift is repaired", lambda: s.get(CORE + "configmaps/later")["metadata"]["annotations"]["argocd.argoproj.io/sync-wave"] == "1")
check(s.value("later") == "managed", "but not a field of managedFieldsManagers")
done()
