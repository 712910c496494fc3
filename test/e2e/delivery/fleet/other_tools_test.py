#!/usr/bin/env python3
"""A hub whose repository was written for Argo CD or Rancher Fleet: the Sites are the clusters."""
import json
import pathlib

from fleet import Hub, Site, config_map
from git_server import GitServer
from lib import check, done, temp_dir

hub = Hub({"till/fleet.yaml": json.dumps({"targetCustomizations": [{"clusterSelector": {"matchLabels": {"env": "prod"}}, "yaml": {"overlays": ["prod"]}}]}),
           "till/a.yaml": config_map("till", "plain"), "till/overlays/prod/a_patch.yaml": "data: {text: prod}",
           "lab/fleet.yaml": "overrideTargets: [{clusterName: lab}]", "lab/a.yaml": config_map("lab", "only")})
oslo = Site(hub, "oslo", hub.token("oslo", env="prod"))
hub.until("a site gets Fleet's customization for its labels", lambda: oslo.text("till") == "prod")
hub.sees("oslo", "Healthy")
check(oslo.text("lab") is None, "and no bundle for other clusters")

pathlib.Path(hub.git.folder("repo"), "moved").mkdir()
hub.git.git("update-index", "--add", "--cacheinfo", f"160000,{'1' * 40},moved")
hub.push({"till/a.yaml": None, ".gitmodules": '[submodule "moved"]\npath = moved\nurl = ../gone.git\n'})
hub.until("a commit is stopped if a file may have moved to a missing submodule", lambda: "the file till/a.yaml is gone" in hub.status()["message"])
hub.git.git("revert", "--no-edit", "HEAD")

work = GitServer(str(temp_dir()))
work.commit({"prod/a.yaml": config_map("from-argo", "prod")})
template = {"metadata": {"name": "{{name}}-till"}, "spec": {
    "project": "default", "source": {"repoURL": work.url(), "path": "{{metadata.labels.env}}"},
    "destination": {"server": "{{server}}", "namespace": "default"}, "syncPolicy": {"automated": {}}}}
generators = [{"clusters": {"selector": {"matchLabels": {"env": "prod"}}}}, {"list": {"elements": [{"name": "far", "server": "https://far.example.com"}]}}]
hub.push({"till/fleet.yaml": None, "till/a.yaml": None, "till/overlays/prod/a_patch.yaml": None, "lab/fleet.yaml": None, "lab/a.yaml": None,
          "set.json": json.dumps({"apiVersion": "argoproj.io/v1alpha1", "kind": "ApplicationSet", "metadata": {"name": "tills"},
                                  "spec": {"generators": generators, "template": template}})})
bergen = Site(hub, "bergen", hub.token("bergen", env="prod"))
hub.until("the cluster generator finds a site by its labels", lambda: bergen.text("from-argo") == "prod")
applications = bergen.must("GET", "/apis/argoproj.io/v1alpha1/applications")["items"]
check([one["metadata"]["name"] for one in applications] == ["bergen-till"], "and the site has only its own Applications")
check("Application argocd/far-till" in hub.status()["undelivered"][0], "the hub names the one that no site gets")
check(oslo.text("till") == "prod", "a site keeps what it has until its removal is confirmed")
done()
