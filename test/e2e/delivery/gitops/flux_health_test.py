#!/usr/bin/env python3
"""Flux's healthCheckExprs decide when a Kustomization is ready, and readyExpr replaces the check of a dependency."""
from follower import Follower, config, git
from lib import check, done

KUSTOMIZATIONS = "/apis/kustomize.toolkit.fluxcd.io/v1/namespaces/default/kustomizations"
REPOSITORIES = "/apis/source.toolkit.fluxcd.io/v1/namespaces/default/gitrepositories"


def create(path, kind, name, /, **spec):
    server.until(f"{kind} is served", lambda: server.get(path))
    server.must("POST", path, {"apiVersion": "/".join(path.split("/")[2:4]), "kind": kind, "metadata": {"name": name}, "spec": spec})


def kustomization(name, **spec):
    create(KUSTOMIZATIONS, "Kustomization", name, sourceRef={"kind": "GitRepository", "name": "shop"}, path=name, interval="1h", **spec)


def reports(name, statuses, words=""):
    def holds():
        conditions = server.get(f"{KUSTOMIZATIONS}/{name}").get("status", {}).get("conditions", [])
        return any(one["type"] == "Ready" and one["status"] in statuses and words in one["message"] for one in conditions)
    server.until(f"{name} is {statuses} {words}", holds)


git.commit({"db/a.yaml": config("db", "starting"), "web/a.yaml": config("web")})
server = Follower("--gitops-kinds", "flux")
create(REPOSITORIES, "GitRepository", "shop", url=git.url(), ref={"branch": "main"}, interval="1h")
kustomization("db", wait=True, healthCheckExprs=[
    {"apiVersion": "v1", "kind": "ConfigMap", "failed": "data.value == 'broken'", "current": "data.value == 'up'"}])
kustomization("web", dependsOn=[{"name": "db", "readyExpr": "dep.metadata.labels['serves'] == self.metadata.name"}])
kustomization("typo", healthCheckExprs=[{"apiVersion": "v1", "current": "data.value =="}])
reports("typo", ["False"], "healthCheckExprs[0].current is not valid CEL")
reports("db", ["False", "Unknown"], '"current" is false')
reports("web", ["False", "Unknown"], "readyExpr")
check(server.value("web") is None, "nothing is applied before readyExpr is true")

server.patch(KUSTOMIZATIONS + "/db", {"metadata": {"labels": {"serves": "web"}}})
reports("web", ["True"])
server.push({"db/a.yaml": config("db", "broken")})
reports("db", ["False"], '"failed" is true')
server.push({"db/a.yaml": config("db", "up")})
reports("db", ["True"])
done()
