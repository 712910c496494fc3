#!/usr/bin/env python3
"""A Flux root takes a chart's version from a ConfigMap at the site, and reads its own repository without submodules."""
import json
import pathlib

from fleet import Hub, Site, config_map
from lib import IP, check, done
from remote_charts import Charts, manifest


def settings(name, **data):
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"namespace": "flux-system", "name": name}, "data": data}


def release(name, repository, version):
    chart = {"chart": "till", "version": version, "sourceRef": {"kind": "HelmRepository", "name": name}}
    return "\n---\n".join([manifest("HelmRepository", "default/" + name, url=repository.url),
                           manifest("HelmRelease", "default/" + name, chart={"spec": chart}, values={"note": "a"})])


def kustomization(name, path, **spec):
    return manifest("Kustomization", "flux-system/" + name, path=path, prune=True, sourceRef={"kind": "GitRepository", "name": name}, **spec)


fleet = {"clusters": [{"path": "late", "sites": "late=yes"}, {"path": "shop"}], "rollout": {"waves": [{"name": "all", "soak": "0s"}]}}
hub = Hub({"fleet.yaml": json.dumps(fleet), "shop/menu.yaml": config_map("menu", "one")})
oslo = Site(hub, "oslo", hub.token("oslo"))
hub.sees("oslo", "Healthy")
oslo.namespace("flux-system")
oslo.must("POST", "/api/v1/namespaces/flux-system/configmaps", settings("local", LOCAL="1.0.0"))

lan, central = Charts("1.0.0", "2.0.0", address=IP), Charts("1.0.0", "2.0.0")
pathlib.Path(hub.git.folder(), "data/module").mkdir(parents=True)
module = hub.git.commit({"a.yaml": config_map("module", "one")}, repo="module")
hub.git.git("update-index", "--add", "--cacheinfo", f"160000,{module},data/module")
hub.push({
    "shop/menu.yaml": json.dumps(settings("shared", SHARED="1.0.0")),
    "shop/root.yaml": kustomization("flux-system", "shop", postBuild={"substituteFrom": [{"kind": "ConfigMap", "name": name} for name in ("shared", "local")]}),
    "shop/local.yaml": release("local", lan, "${LOCAL}"), "shop/shared.yaml": release("shared", central, "${SHARED}"),
    ".gitmodules": '[submodule "one"]\n\tpath = data/module\n\turl = ../module.git\n', "data/a.yaml": config_map("data", "one"),
    "late/source.yaml": manifest("GitRepository", "flux-system/own", url=hub.git.url(), ref={"branch": "main"}, interval="1s"),
    "late/data.yaml": kustomization("own", "data", targetNamespace="default")})
hub.reaches("Complete")
check((oslo.text("local"), oslo.text("shared")) == ("1.0.0 a", "1.0.0 a"), "the site fetches the version that only it knows, and the hub the other")

hub.push({"data/a.yaml": config_map("data", "two"), "shop/shared.yaml": release("shared", central, "9.9.9")})
hub.until("the next commit is not rolled out", lambda: "9.9.9" in hub.status()["message"])
late = Site(hub, "late", hub.token("late", late="yes"))
hub.sees("late", "Healthy")
check((late.text("data"), late.text("module")) == ("one", None), "a later site gets none of that commit's files, and no submodule")
done()
