#!/usr/bin/env python3
"""The requests of `helm install` replace the built-in CRDs of Rollouts, which come back after `helm uninstall`."""
from lib import Server, check, done

CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions/"
ROLLOUTS = "/apis/argoproj.io/v1alpha1/namespaces/default/rollouts/"
DEPLOYMENTS, SECRETS = "/apis/apps/v1/namespaces/default/deployments/", "/api/v1/namespaces/default/secrets/"
HELM, PART_OF = {"User-Agent": "Helm/3.19.0"}, {"app.kubernetes.io/part-of": "argo-rollouts"}
PODS = {"replicas": 0, "selector": {"matchLabels": {"a": "b"}},
        "template": {"metadata": {"labels": {"a": "b"}}, "spec": {"containers": [{"name": "c", "image": "none"}]}}}


def chart_crd(kind):
    plural = kind.lower() + "s"
    return {"apiVersion": "apiextensions.k8s.io/v1", "kind": "CustomResourceDefinition", "metadata": {
        "name": plural + ".argoproj.io", "labels": {**PART_OF, "app.kubernetes.io/managed-by": "Helm"},
        "annotations": {"meta.helm.sh/release-name": "argo", "meta.helm.sh/release-namespace": "default"}}, "spec": {
        "group": "argoproj.io", "scope": "Namespaced", "names": {"kind": kind, "plural": plural}, "versions": [{
            "name": "v1alpha1", "served": True, "storage": True, "subresources": {"status": {}},
            "schema": {"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": True}}}]}}


def create_rollout(name):
    s.must("POST", ROLLOUTS, {"apiVersion": "argoproj.io/v1alpha1", "kind": "Rollout", "metadata": {"name": name},
                              "spec": {**PODS, "strategy": {"canary": {}}}})


def is_built_in(plural):
    return "meta.helm.sh/release-name" not in s.must("GET", CRDS + plural + ".argoproj.io")["metadata"].get("annotations", {})


s = Server()
create_rollout("before")
check(s.admin("GET", CRDS + "rollouts.argoproj.io", headers=HELM)[0] == 404, "for Helm a built-in CRD does not exist")
check(all(s.admin("GET", CRDS + name, headers=HELM)[0] == 200 for name in ("gateways.gateway.networking.k8s.io", "sources.skerry.io")),
      "but for those of Kubernetes and Skerry")
check(s.admin("POST", CRDS, chart_crd("Rollout"))[0] == 409, "other clients cannot create it")
s.must("POST", "/apis/rbac.authorization.k8s.io/v1/clusterroles", {"metadata": {"name": "creator"}, "rules": [
    {"apiGroups": ["apiextensions.k8s.io"], "resources": ["customresourcedefinitions"], "verbs": ["create"]}]})
token = s.account_token("default", "creator", "creator", cluster=True)
code, answer = s.call("POST", CRDS, chart_crd("Rollout"), token=token, headers=HELM)
check(code == 403 and "cannot update" in answer["message"], "replacing it needs the right to update it")

s.must("POST", SECRETS, {"metadata": {"name": "record", "labels": {"owner": "helm", "name": "argo", "status": "deployed"}}})
s.must("POST", CRDS, chart_crd("Rollout"), headers=HELM)
s.must("PATCH", CRDS + "analysisruns.argoproj.io?fieldManager=helm", chart_crd("AnalysisRun"),
       headers={**HELM, "Content-Type": "application/apply-patch+yaml"})
s.must("POST", DEPLOYMENTS, {"metadata": {"name": "controller", "labels": PART_OF}, "spec": PODS})
check(not is_built_in("rollouts") and not is_built_in("analysisruns"), "a create and a server-side apply replace it")
check(s.admin("POST", CRDS, chart_crd("Rollout"), headers=HELM)[0] == 409, "once")
check(s.admin("GET", ROLLOUTS + "before")[0] == 200, "its objects stay")
s.until("the built-in controller stops", lambda: "another installation has defined" in s.tail(100000))
create_rollout("during")

s.must("DELETE", DEPLOYMENTS + "controller")
s.must("DELETE", SECRETS + "record")
s.until("after the uninstall the built-in CRDs are back", lambda: is_built_in("rollouts") and is_built_in("analysisruns"))
s.until("and their controller", lambda: s.admin("GET", ROLLOUTS + "during")[1].get("status", {}).get("phase"))
check(s.admin("GET", CRDS + "rollouts.argoproj.io", headers=HELM)[0] == 404, "Helm can install the chart again")
done()
