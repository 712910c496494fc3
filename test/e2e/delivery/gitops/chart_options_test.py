#!/usr/bin/env python3
"""How Argo CD, Flux and Rancher Fleet pass values and options to a chart, and what is refused by name."""
from follower import Follower, config, git, manifest
from lib import done

CHART = {"Chart.yaml": "{apiVersion: v2, name: till, version: 1.0.0}",
         "values.schema.json": '{"additionalProperties": false}',
         "templates/a.yaml": config("{{ .Release.Name }}", "{{ .Values.size }} {{ .Values.brokers }}")}
ESCAPED = r"a:1\,b:1"

git.commit({
    **{directory + name: text for directory in ("till/", "bundle/") for name, text in CHART.items()},
    "bundle/fleet.yaml": "helm: {releaseName: fleet, skipSchemaValidation: true, values: {size: small, brokers: none}}",
    "values/1.yaml": "size: small",
    "repositories/shop.yaml": manifest("fleet.cattle.io/v1alpha1", "GitRepo", "shop", spec={"repo": git.url()}),
    "cluster/argo.yaml": manifest("argoproj.io/v1alpha1", "Application", "argo", ns="argocd", spec={
        "project": "default", "destination": {"name": "in-cluster", "namespace": "default"}, "syncPolicy": {"automated": {}},
        "source": {"repoURL": git.url(), "path": "till", "helm": {
            "skipSchemaValidation": True, "valueFiles": ["../values/*.yaml"], "parameters": [{"name": "brokers", "value": ESCAPED}]}}}),
    "cluster/flux.yaml": config("brokers", ESCAPED)
    + manifest("source.toolkit.fluxcd.io/v1", "GitRepository", "charts", spec={"url": git.url(), "ref": {"branch": "main"}, "interval": "1h"})
    + manifest("helm.toolkit.fluxcd.io/v2", "HelmRelease", "flux", spec={
        "interval": "1h", "chart": {"spec": {"chart": "till", "sourceRef": {"kind": "GitRepository", "name": "charts"}}},
        "install": {"disableSchemaValidation": True}, "upgrade": {"disableSchemaValidation": True}, "values": {"size": "small"},
        "valuesFrom": [{"kind": "ConfigMap", "name": "brokers", "valuesKey": "value", "targetPath": "brokers"}]})})
s = Follower("--gitops", git.url(), "--gitops-path", "cluster")
for name in ("argo", "flux"):
    s.until(name + ": the schema is not checked, and an escaped comma is a comma", lambda: s.value(name) == "small a:1,b:1")
s.make("Application", "bundles", source="gitops", path="bundle")
s.until("fleet: the schema is not checked", lambda: s.value("fleet") == "small none")
commit = s.push({"values/2.yaml": "size: large"})
s.until("a new file that a pattern of valueFiles matches is read", lambda: s.value("argo") == "large a:1,b:1")

for name in ("till", "repositories"):
    s.make("Application", name, source="gitops", path=name, **({"helm": {"values": {"size": "small"}}} if name == "till" else {}))
s.becomes("without an option the schema is checked", "RenderFailed", commit, "till", says="schema")
s.becomes("a GitRepo is refused by name", "DryRunFailed", commit, "repositories", says="GitRepo is not supported")

git.commit({"apps/Chart.yaml": CHART["Chart.yaml"], "shop/a.yaml": config("of-shop"), "apps/templates/a.yaml": """
apiVersion: argoproj.io/v1alpha1
kind: Application
metadata: {name: shop, namespace: argocd}
spec: {project: default, destination: {name: in-cluster}, syncPolicy: {automated: {}}, source: {repoURL: "%s", path: shop}}
""" % git.url("examples")}, repo="examples")
s.make("Source", "examples", git={"url": git.url("examples")})
s.make("Application", "examples", source="examples")
s.until("the top of a repository stands for its app of apps", lambda: s.value("of-shop"))
done()
