#!/usr/bin/env python3
"""After an upgrade from the last release ($LAST), stored Flux Alerts send only new results, and fail no Kustomization."""
import json
import os

from compatibility.machines import CURRENT, restart, skerry
from e2e.delivery.alerts.receivers import Webhook
from e2e.delivery.fleet.remote_charts import Charts, manifest
from e2e.delivery.gitops.git_server import GitServer
from lib import IP, Lan, check, done, temp_dir


def alert(name, **provider):
    sources = [{"kind": kind, "name": "*"} for kind in ("Kustomization", "HelmRelease", "GitRepository", "HelmRepository")]
    return {f"apps/{name}-{kind}.yaml": json.dumps({
        "apiVersion": "notification.toolkit.fluxcd.io/v1beta3", "kind": kind, "metadata": {"namespace": "flux-system", "name": name}, "spec": spec})
        for kind, spec in (("Provider", provider), ("Alert", {"providerRef": {"name": name}, "eventSources": sources}))}


def all_are_ready():
    paths = ["/apis/kustomize.toolkit.fluxcd.io/v1/kustomizations", "/apis/helm.toolkit.fluxcd.io/v2/helmreleases"]
    objects = [one for path in paths for one in server.ask("GET", path)[1].get("items", [])]
    return [c["status"] for one in objects for c in one.get("status", {}).get("conditions", []) if c["type"] == "Ready"] == ["True"] * 3


lan = Lan()
git, charts, chat = GitServer(temp_dir(), IP), Charts("1.0.0", address=IP), Webhook(host=IP)
source = {"kind": "GitRepository", "name": "flux-system"}
git.commit({
    "cluster/git.yaml": manifest("GitRepository", "flux-system/flux-system", url=git.url(), interval="24h", ref={"branch": "main"}),
    "cluster/root.yaml": manifest("Kustomization", "flux-system/flux-system", path="cluster", interval="24h", sourceRef=source),
    "cluster/apps.yaml": manifest("Kustomization", "flux-system/apps", path="apps", interval="24h", wait=True, sourceRef=source),
    "apps/charts.yaml": manifest("HelmRepository", "flux-system/charts", url=charts.url),
    "apps/till.yaml": manifest("HelmRelease", "flux-system/till", interval="24h",
                               chart={"spec": {"chart": "till", "sourceRef": {"kind": "HelmRepository", "name": "charts"}}}),
    **alert("chat", type="generic", address=chat.url), **alert("down", type="generic", address="http://127.0.0.1:9"),
    **alert("invalid", type="generic", secretRef={"name": "missing"}), **alert("unsupported", type="pagerduty")})
server = lan.machine().run("server", "--gitops", git.url(), "--gitops-path", "cluster", executable=os.environ["LAST"])
lan.until("the old server applies the repository", all_are_ready)

restart(server, CURRENT)
lan.until("the new one checks the Alerts", lambda: "ValidationFailed" in server.kubectl("get", "alerts", "-A", "-o", "json"))
skerry(server, "gitops", "sync")
lan.until("everything is still ready", all_are_ready)
server.must("POST", "/apis/source.toolkit.fluxcd.io/v1/namespaces/flux-system/helmrepositories",
            json.loads(manifest("HelmRepository", "flux-system/new", url=charts.url)))
lan.until("a new result is sent", lambda: any(event["involvedObject"]["name"] == "new" for event in chat.messages))
check(len(chat.messages) == 1, f"and no earlier one: {chat.messages[:-1]}")
done()
