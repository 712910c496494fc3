#!/usr/bin/env python3
"""An abort hands a release back to its former Kustomization, and reports a Kustomization that it suspends again."""
import json

from e2e.delivery.gitops.applying import APPS, config_map, documents
from fleet import Hub, Site
from lib import check, done
from remote_charts import manifest

OWN = {"kind": "GitRepository", "name": "flux-system", "namespace": "flux-system"}
RELEASE = manifest("HelmRelease", "flux-system/till", chart={"spec": {"chart": "chart", "sourceRef": OWN}})


def kustomization(name, **spec):
    return json.loads(manifest("Kustomization", "flux-system/" + name, path=name, prune=True, sourceRef=OWN, targetNamespace="flux-system", **spec))


def files(soak, *root):
    return {"fleet.yaml": json.dumps({"clusters": [{"path": "root"}], "rollout": {"waves": [{"name": "all", "soak": soak}]}}), "root/a.yaml": documents(*root)}


def uid(name):
    return site.admin("GET", "/api/v1/namespaces/flux-system/configmaps/" + name)[1].get("metadata", {}).get("uid")


def exists(name):
    return site.admin("GET", APPS + "ks.flux-system." + name)[0] == 200


def soaks(commit):
    hub.push(commit)
    hub.until("the next commit soaks", lambda: (status := hub.status())["revision"] == hub.revision and "soaking" in status["message"])


NESTED = [kustomization("values", wait=True),
          kustomization("outer", dependsOn=[{"name": "values"}], postBuild={"substituteFrom": [{"kind": "ConfigMap", "name": "values"}]})]
PARKED = kustomization("parked", suspend=True)
hub = Hub(files("0s", *NESTED) | {
    "values/a.yaml": documents(config_map("values")), "outer/a.yaml": documents(kustomization("inner")), "inner/a.yaml": RELEASE, "flat/a.yaml": RELEASE,
    "parked/a.yaml": documents(config_map("parked")), "chart/Chart.yaml": "{apiVersion: v2, name: till, version: 1.0.0}",
    "chart/templates/a.yaml": documents(config_map("till"), config_map("uninstalled", notes={"helm.sh/hook": "pre-delete"}))})
site = Site(hub, "oslo", hub.token("oslo"))
hub.sees("oslo", "Healthy")
installed = uid("till")

soaks(files("1h", kustomization("flat")))
hub.until("the former Kustomizations are gone", lambda: not any(map(exists, ("values", "outer", "inner"))))
hub.do("abort")
hub.until("the abort brings them back", lambda: exists("inner") and not exists("flat"))
hub.sees("oslo", "Healthy")
check(installed and uid("till") == installed and not uid("uninstalled"), "the release that both commits have is never uninstalled")

hub.push(files("0s", *NESTED, PARKED))
hub.reaches("Complete")
hub.until("the hub names the suspended one", lambda: "parked is suspended" in hub.do("sites", "oslo"))
soaks(files("1h", *NESTED, kustomization("parked")))
hub.do("abort")
hub.sees("oslo", "Degraded", "suspended")
check(uid("parked"), "its object is still there")
done()
