#!/usr/bin/env python3
"""An abort brings back a chart with the password that it had looked up, and a renamed application without a question."""
import json

from fleet import Hub, Site, config_map
from lib import check, done
from releases import APPLICATIONS, documents, is_synced, items, job, jobs, manifest

SECRETS = "/api/v1/namespaces/default/secrets"
CLAIM = manifest("v1", "PersistentVolumeClaim", "data", accessModes=["ReadWriteOnce"], resources={"requests": {"storage": "1Mi"}})
SECRET = """{{ $old := lookup "v1" "Secret" "default" .Chart.Name }}
apiVersion: v1
kind: Secret
metadata: {name: {{ .Chart.Name }} }
data: {password: {{ if $old }}{{ $old.data.password }}{{ else }}{{ randAlpha 9 | b64enc }}{{ end }} }
"""
PASSWORD = {"password": "b2xk"}


def layout(soak="0s", **paths):
    return {"fleet.yaml": json.dumps({"applications": [{"name": name, "path": path, "targetNamespace": "default"} for name, path in paths.items()],
                                      "rollout": {"waves": [{"name": "all", "soak": soak}]}})}


def chart(name):
    return {name + "/Chart.yaml": json.dumps({"apiVersion": "v2", "name": name, "version": "1.0.0"}), name + "/templates/secret.yaml": SECRET}


hub = Hub({**layout(menu="menu"), "menu/a.yaml": config_map("menu", "soup"), **chart("db"), **chart("cache"), "db/templates/claim.yaml": documents(CLAIM),
           "web/a.yaml": documents(manifest("v1", "ConfigMap", "web"), job("init", "post-install"), job("clean", "pre-delete"))})
site = Site(hub, "oslo", hub.token("oslo"))
hub.sees("oslo", "Healthy")
site.must("POST", SECRETS, {"metadata": {"name": "db"}, "data": PASSWORD})
hub.push(layout(menu="menu", db="db", cache="cache", web="web"))
hub.until("the rollout ends", lambda: {"revision": hub.revision, "state": "Complete"}.items() <= hub.status().items())
hub.push(layout("1h", menu="menu", renamed="web"))
hub.until("the removal is offered", lambda: hub.status("oslo")["offer"]["revision"] == hub.revision)
hub.do("confirm", "oslo")
site.until("they are removed or renamed", lambda: set(items(site, APPLICATIONS)) == {"menu", "renamed"} and is_synced(site, "renamed"))
check("cache" not in items(site, SECRETS), "the Secret of a chart without a claim is deleted")
site.must("DELETE", "/apis/batch/v1/namespaces/default/jobs?propagationPolicy=Background")
hub.do("abort")
site.until("all return unattended", lambda: all(is_synced(site, name) for name in ("db", "cache", "web")))
check(items(site, SECRETS)["db"]["data"] == PASSWORD, "the claim's password is the same")
check(not jobs(site, "default"), "no hook runs")
done()
