#!/usr/bin/env python3
"""A fleet of the last release ($LAST) uses a chart that only its sites can fetch, and keeps it after the upgrade."""
import json
import os

from compatibility.machines import CURRENT, restart, skerry, start_hub
from e2e.delivery.fleet.remote_charts import TEMPLATE, Charts, manifest
from e2e.delivery.gitops.git_server import GitServer
from lib import IP, Lan, check, done, temp_dir


class HiddenCharts(Charts):
    def __init__(self, *versions):
        super().__init__(*versions, address=IP)
        self.server.server.verify_request = lambda _, client: client[0] != hub.host


def push(files):
    revision = git.commit(files)[:12]
    hub.patch("/apis/skerry.io/v1/namespaces/kube-system/sources/gitops", {"metadata": {"annotations": {"skerry.io/sync": revision}}})
    return revision


def fleet():
    return hub.must("GET", "/apis/skerry.io/v1/fleets/default")["status"]


def config(name):
    return json.dumps(site.ask("GET", "/api/v1/namespaces/default/configmaps/" + name))


def site_rules():
    return hub.must("GET", "/apis/skerry.io/v1/sites/shop")["status"]["facts"]["rules"]


def arrives(version):
    revision = push({"shop/till.yaml": charts.helm_chart("till", version), "shop/new.yaml": "# none"})
    lan.until(f"the site runs {version}", lambda: version + " a" in json.dumps(site.ask("GET", "/api/v1/namespaces/default/configmaps/till")))
    lan.until("and the rollout completes", lambda: fleet().get("stableRevision") == revision)


def is_stopped(what, files):
    revision = push(files)
    lan.until(what, lambda: revision + " is not rolled out" in fleet()["message"])


lan = Lan()
git = GitServer(temp_dir(), IP)
git.commit({"fleet.yaml": json.dumps({"siteValues": "sites", "applications": [{"name": "shop", "path": "shop"}], "rollout": {"waves": [{"name": "all", "soak": "0s"}]}}),
            "sites/shop.yaml": "note: own", "own/templates/a.yaml": TEMPLATE, "own/Chart.yaml": "{apiVersion: v2, name: own, version: 1.0.0}",
            "shop/source.yaml": manifest("Source", "kube-system/own", git={"url": git.url()}),
            "shop/own.yaml": json.dumps({"apiVersion": "skerry.io/v1", "kind": "Application", "metadata": {"namespace": "kube-system", "name": "own"}, "spec": {
                "source": "own", "path": "own", "targetNamespace": "default", "helm": {"valuesFiles": ["../sites/${site.name}.yaml"]}}}),
            "shop/menu.yaml": json.dumps({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "menu"}})})
hub = start_hub(lan, os.environ["LAST"], git.url())
charts = HiddenCharts("1.0.0", "1.1.0", "1.2.0")
site = lan.machine("shop").run("server", "--hub", f"https://{hub.host}:7443", "--hub-token", skerry(hub, "hub", "token", "create", "shop"),
                               "--site-name", "shop", "--hub-heartbeat", "1s", executable=os.environ["LAST"])
ranged = Charts("1.0.0", address=IP)
lan.until("the site has a HelmChartConfig of its own", lambda: site.ask("POST", "/apis/helm.cattle.io/v1/namespaces/kube-system/helmchartconfigs", {
    "apiVersion": "helm.cattle.io/v1", "kind": "HelmChartConfig", "metadata": {"name": "ranged"}, "spec": {"valuesContent": "note: local"}}))
git.commit({"shop/ranged.yaml": ranged.helm_chart("ranged", "1.x", "fail")})
arrives("1.0.0")
lan.until("and resolves a range", lambda: "1.0.0 local" in config("ranged"))
restart(hub, CURRENT)
old_rules = site_rules()
restart(site, CURRENT)
lan.until("the site has told the hub what it has", lambda: site_rules() != old_rules)
sources = "/apis/skerry.io/v1/namespaces/kube-system/sources/helm-ranged"
site.patch(sources, {"metadata": {"annotations": {"skerry.io/sync": "settled"}}})
lan.until("and has polled the range", lambda: site.must("GET", sources)["status"].get("lastHandledSync") == "settled")
ranged.publish("1.1.0")
quick = git.git("show", "HEAD:fleet.yaml")
push({"fleet.yaml": quick.replace('"0s"', '"1h"')})
lan.until("a chart that needs the site's values is rolled out", lambda: "1.1.0 local" in config("ranged") and "soaking" in fleet()["message"])
skerry(hub, "hub", "abort")
lan.until("the first rollback restores the version that the site had resolved", lambda: "1.0.0 local" in config("ranged"))
git.commit({"fleet.yaml": quick})
arrives("1.1.0")
lan.until("the hub says that it leaves the chart to the site", lambda: "each site fetches the chart" in str(fleet().get("notes")))
check("1.0.0 own" in config("own"), "a site that clones the repository still reads its values there")

is_stopped("a new server that the hub cannot reach stops its commit", {"shop/new.yaml": HiddenCharts("1.0.0").helm_chart("new", "1.0.0")})
check("HelmChart kube-system/new" in fleet()["message"], "and is named")
arrives("1.2.0")

hub.patch("/api/v1/namespaces/kube-system/configmaps/hub-fetching", {"data": {"fallBackToSites": "false"}})
is_stopped("by the manual's setting, so does the old one", {"shop/till.yaml": charts.helm_chart("till", "1.0.0")})
done()
