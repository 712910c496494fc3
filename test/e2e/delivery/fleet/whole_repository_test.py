#!/usr/bin/env python3
"""A repository that was written for one cluster reaches sites that can reach nothing but their hub."""
import json
import pathlib

from fleet import Hub, Site, config_map
from git_server import GitServer
from lib import check, done, temp_dir
from remote_charts import Charts, manifest

SEALED = pathlib.Path(__file__).parent / "../gitops/sealed"
OWN = {"kind": "GitRepository", "name": "flux-system"}


def kustomization(name, source=OWN, **spec):
    return manifest("Kustomization", "flux-system/" + name, path=name, prune=True, sourceRef=source, targetNamespace="default", **spec)


def application(name, server="https://kubernetes.default.svc", annotations=None, **source):
    return manifest("Application", "argocd/" + name, annotations, project="default", source=source,
                    destination={"server": server, "namespace": "default"}, syncPolicy={"automated": {"prune": True}})


def settings(version):
    return json.dumps({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"namespace": "flux-system", "name": "settings"}, "data": {"version": version}})


def fleet_file(soak="0s"):
    return json.dumps({"clusters": [{"path": "."}], "rollout": {"waves": [{"name": "all", "soak": soak}]}})


def root(*more):
    return json.dumps({"resources": ["menu.yaml", *more]})


hub = Hub({"kustomization.yaml": root(), "menu.yaml": config_map("menu", "one"), "docs/plan.png": "a picture"})
oslo = Site(hub, "oslo", hub.token("oslo"))
hub.sees("oslo", "Healthy")
check(oslo.text("menu") == "one", "a kustomization needs no fleet.yaml")
check(oslo.must("GET", "/apis/skerry.io/v1/namespaces/kube-system/sources/gitops")["status"]["files"] == 2, "a picture is not sent")
oslo.must("POST", "/api/v1/namespaces/kube-system/secrets",
          {"metadata": {"name": "gitops-age"}, "stringData": {"site.agekey": (SEALED / "test-only.agekey").read_text()}})

charts, team = Charts("1.0.0", "1.1.0"), GitServer(str(temp_dir()))
team.commit({"team/a.yaml": config_map("team", "one")})
variables = {"substituteFrom": [{"kind": "ConfigMap", "name": "settings"}, {"kind": "Secret", "name": "bank"}]}
release = {"chart": "till", "version": "${version}", "sourceRef": {"kind": "HelmRepository", "name": "charts"}}
hub.push({
    "kustomization.yaml": root("flux.yaml", "argo.yaml", "own.yaml", "settings.yaml", "secrets"), "settings.yaml": settings("1.0.0"),
    "secrets/kustomization.yaml": "{namespace: flux-system, resources: [bank.yaml]}", "secrets/bank.yaml": (SEALED / "secret.yaml").read_text(),
    "flux.yaml": "\n---\n".join([kustomization("apps", postBuild=variables), kustomization("team", {"kind": "GitRepository", "name": "team"}),
                                 manifest("GitRepository", "flux-system/team", url=team.url(), ref={"branch": "main"}, interval="1s")]),
    "own.yaml": json.dumps({"apiVersion": "skerry.io/v1", "kind": "Application", "metadata": {"namespace": "kube-system", "name": "own"},
                            "spec": {"source": "gitops", "path": "own", "targetNamespace": "default"}}), "own/a.yaml": config_map("own", "one"),
    "apps/charts.yaml": manifest("HelmRepository", "default/charts", url=charts.url),
    "apps/till.yaml": manifest("HelmRelease", "default/flux-till", chart={"spec": release}, values={"note": "a", "pin": "${pin}"}),
    "argo.yaml": application("parent", repoURL=hub.git.url(), targetRevision="HEAD", path="children"),
    "children/till.yaml": application("argo-till", repoURL=charts.url, chart="till", targetRevision="1.0.x", helm={"values": "note: b"})})
hub.reaches("Complete")
texts = [oslo.text(name) for name in ("flux-till", "argo-till", "team", "own")]
check(texts == ["1.0.0 a", "1.0.0 b", "one", "one"], f"the rollout is complete only when the nested objects are there: {texts}")
check("notes" not in hub.status(), f"and nothing is left to the site: {hub.status().get('notes')}")

team.commit({"team/a.yaml": config_map("team", "two")})
hub.until("a further repository has a rollout of its own", lambda: hub.status()["stableRevision"].startswith(hub.revision + "-"))
check(oslo.text("team") == "two", "which brings its commit")

refused = json.dumps({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "no-ports"}})
hub.push({"children/bad.yaml": refused, "menu.yaml": config_map("menu", "two"), "settings.yaml": settings("1.1.0")})
hub.reaches("Stopped")
check("no-ports" in hub.status()["message"], "a nested Application that fails stops the rollout")
hub.sees("oslo", "Healthy")
check((oslo.text("menu"), oslo.text("flux-till")) == ("one", "1.0.0 a"), "and all of the commit is rolled back")

hub.push({"children/bad.yaml": None, "apps/bad.yaml": refused})
hub.reaches("Stopped")
check("no-ports" in hub.status()["message"], "so does a Kustomization, without waiting for its parent's timeout")

hub.push({"apps/bad.yaml": None, "children/bad.yaml": application("far", "https://far.example.com", repoURL=hub.git.url(), path="apps")})
hub.reaches("Stopped")
check("Application argocd/far" in hub.status()["undelivered"][0], "an object that reaches no site is named")

hub.push({"children/bad.yaml": None, "fleet.yaml": fleet_file()})
hub.reaches("Complete")
check(oslo.text("flux-till") == "1.1.0 a", "a fleet.yaml with `clusters` continues with the same Applications")
hub.push({"fleet.yaml": None})
hub.until("a fleet.yaml that disappears stops the commit", lambda: "`clusters`" in hub.status()["message"])

hub.push({"fleet.yaml": fleet_file("1h"), "settings.yaml": settings("1.0.0")})
hub.until("the file has the waves", lambda: "soaking" in hub.status()["message"])
check(oslo.text("flux-till") == "1.0.0 a", "and the soak begins when a changed variable has reached the release")
hub.push({"settings.yaml": settings("1.1.0")})
hub.reaches("Complete")
hub.until("a revert does not wait for the soak", lambda: "yet to roll back" not in hub.status()["message"])
check(oslo.text("flux-till") == "1.1.0 a", "and the Fleet says so until it has arrived")

parked = manifest("HelmRelease", "default/parked", suspend=True, chart={"spec": release | {"version": "9.9.9"}})
hub.push({"fleet.yaml": fleet_file(), "apps/parked.yaml": parked, "apps/till.yaml": None})
hub.until("a suspended release without a chart delays no removal", lambda: oslo.text("flux-till") is None)
done()
