#!/usr/bin/env python3
"""A site uses the files of a Git Source with `verify` only if the hub or the site itself has verified them."""
import json
from pathlib import Path

from fleet import Hub, Site, config_map
from git_server import GitServer
from lib import IP, check, done, sh
from remote_charts import TEMPLATE, manifest

SOURCES = "/apis/skerry.io/v1/namespaces/kube-system/sources/"
APPS, SECRETS = SOURCES.replace("sources", "applications"), "/api/v1/namespaces/kube-system/secrets/"
VERIFY = {"secretRef": {"name": "keys"}}


def keys(name):
    return {"stringData": {"keys": Path(hub.dir, name + ".pub").read_text()}}


def reason(path):
    return oslo.must("GET", path).get("status", {}).get("conditions", [{}])[0].get("reason")


def trust_at_site(name):
    oslo.patch(SECRETS + "keys", keys(name))
    oslo.patch(APPS + "local", {"metadata": {"annotations": {"skerry.io/sync": name}}})


fleet = {"siteValues": "sites", "applications": [{"name": "shop", "path": "shop"}], "rollout": {"waves": [{"name": "all", "soak": "0s"}]}}
hub = Hub({"fleet.yaml": json.dumps(fleet), "shop/menu.yaml": config_map("menu", "one"), "sites/oslo.yaml": "note: own",
           "chart/templates/a.yaml": TEMPLATE, "chart/values.yaml": "note: none", "chart/Chart.yaml": "{apiVersion: v2, name: a, version: 1.0.0}"})
url = GitServer(hub.git.root, IP).url()
hub.patch(SOURCES + "gitops", {"spec": {"git": {"url": url}}})
oslo = Site(hub, "oslo", hub.token("oslo"))
hub.sees("oslo", "Healthy")
hub.git.git("branch", "unsigned")
for key in "release", "stranger":
    sh("ssh-keygen", "-q", "-t", "ed25519", "-N", "", "-f", f"{hub.dir}/{key}")
for setting in ("gpg.format", "ssh"), ("user.signingkey", hub.dir + "/release"), ("commit.gpgsign", "true"):
    hub.git.git("config", *setting)
secret = {"apiVersion": "v1", "kind": "Secret", "metadata": {"namespace": "kube-system", "name": "keys"}} | keys("release")
hub.push({"shop/keys.yaml": json.dumps(secret),
          "shop/signed.yaml": manifest("Source", "kube-system/signed", git={"url": url, "branch": "main", "verify": VERIFY}),
          "shop/unsigned.yaml": manifest("Source", "kube-system/unsigned", git={"url": url, "branch": "unsigned"})})
hub.reaches("Complete")
check(all(oslo.must("GET", SOURCES + name)["status"].get("fetchedBy") == "hub" for name in ("signed", "unsigned")), "the hub sends both Sources")

oslo.patch(APPS + "shop", {"spec": {"suspend": True}})  # It would undo the changes below.
oslo.patch(SOURCES + "unsigned", {"spec": {"suspend": True, "git": {"verify": VERIFY}}})
hub.until("files that the hub has sent do not satisfy a `verify` that is added later", lambda: reason(SOURCES + "unsigned") == "VerificationFailed")

oslo.must("POST", APPS, {"metadata": {"name": "local"}, "spec": {
    "source": "signed", "path": "chart", "targetNamespace": "default", "helm": {"valuesFiles": ["../sites/oslo.yaml"]}}})
hub.until("the site clones a signed commit for its values", lambda: oslo.text("local") == "1.0.0 own")
trust_at_site("stranger")
hub.until("the clone is withheld when its key is removed", lambda: "not among the trusted keys" in oslo.must("GET", APPS + "local")["status"].get("message", ""))
check(reason(SOURCES + "signed") == "Succeeded" and oslo.text("local") == "1.0.0 own", "the hub's files and the deployed objects stay")
trust_at_site("release")
hub.until("it is used again when the key returns", lambda: reason(APPS + "local") == "Synced")
done()
