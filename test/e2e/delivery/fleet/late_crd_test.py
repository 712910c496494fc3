#!/usr/bin/env python3
"""A CRD for which an installed Argo CD chart has objects stops no rollout, and those objects follow."""
from e2e.delivery.fleet.tools import application, crd, layout, placed, read
from e2e.delivery.gitops.applying import config_map, documents, resource
from fleet import Hub, Site
from lib import check, done
from remote_charts import Charts

KINDS = "Monitor", "Probe"
TEMPLATE = "".join('{{ if .Capabilities.APIVersions.Has "example.com/v1/%s" }}\n%s{{ end }}\n' % (kind, documents(resource("example.com/v1", kind, "own"))) for kind in KINDS)

hub = Hub(layout() | {"root/a.yaml": documents(placed(config_map("base"), "default"))})
oslo = Site(hub, "oslo", hub.token("oslo"))
hub.sees("oslo", "Healthy")
charts = Charts()
charts.publish("1.0.0", documents(config_map("plain")) + TEMPLATE)
hub.push(application("shop-argo", [], hub.git.url(), source={"repoURL": charts.url, "chart": "till", "targetRevision": "1.0.0"}))
hub.reaches("Complete")

hub.push({"root/monitor.yaml": documents(crd("Monitor"))} | layout("3s"))
hub.reaches("Complete")
hub.push({"root/a.yaml": documents(placed(config_map("base", "2"), "default"))})
hub.reaches("Complete")
hub.until("the chart's object arrives by the next commit at the latest", lambda: read(oslo, "Monitor", "shop-argo", "own"))
hub.sees("oslo", "Healthy")

oslo.must("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", crd("Probe"))
hub.until("a CRD from elsewhere is reported", lambda: "Probe shop-argo/own" in hub.status("oslo").get("message", ""))
check(hub.status("oslo")["health"] == "Degraded" and not read(oslo, "Probe", "shop-argo", "own"), "the site is degraded, and syncs nothing by itself")
hub.do("retry", "oslo")
hub.until("a retry creates the object", lambda: read(oslo, "Probe", "shop-argo", "own"))
hub.sees("oslo", "Healthy")
done()
