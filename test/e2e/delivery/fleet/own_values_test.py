#!/usr/bin/env python3
"""A site clones the fleet's repository by itself exactly if it reads siteValues there, which the hub never sends."""
import json

from fleet import Hub, Site, config_map
from git_server import GitServer
from lib import IP, check, done
from remote_charts import TEMPLATE, manifest

SOURCES = "/apis/skerry.io/v1/namespaces/kube-system/sources/"
APPS = SOURCES.replace("sources", "applications")


def application(name, *values_files):
    spec = {"source": name, "path": "chart", "targetNamespace": "default", "helm": {"valuesFiles": values_files}}
    return json.dumps({"apiVersion": "skerry.io/v1", "kind": "Application", "metadata": {"namespace": "kube-system", "name": name}, "spec": spec})


def push_to_all(files):
    hub.push(files)
    for source in oslo.must("GET", SOURCES)["items"]:
        oslo.patch(SOURCES + source["metadata"]["name"], {"metadata": {"annotations": {"skerry.io/sync": hub.revision}}})


def reason(name):
    return oslo.must("GET", APPS + name).get("status", {}).get("conditions", [{}])[0].get("reason")


def clones():
    return [one["metadata"]["name"] for one in oslo.must("GET", SOURCES)["items"] if one["metadata"]["name"].startswith("site-values-")]


def is_from_hub(name):
    return oslo.must("GET", SOURCES + name)["status"].get("fetchedBy") == "hub"


fleet = {"siteValues": "sites", "applications": [{"name": "shop", "path": "shop"}], "rollout": {"waves": [{"name": "all", "soak": "0s"}]}}
hub = Hub({"fleet.yaml": json.dumps(fleet), "shop/menu.yaml": config_map("menu", "one"), "sites/oslo.yaml": "note: own", "sites/bergen.yaml": "note: bergen",
           "logo.png": "a picture", "sites/base/kustomization.yaml": "resources: [a.yaml]", "sites/base/a.yaml": config_map("base", "remote"),
           "chart/templates/a.yaml": TEMPLATE, "chart/values.yaml": "note: none", "chart/Chart.yaml": "{apiVersion: v2, name: a, version: 1.0.0}"})
reachable = GitServer(hub.git.root, IP)
url = reachable.url()
hub.patch(SOURCES + "gitops", {"spec": {"git": {"url": url}}})
oslo = Site(hub, "oslo", hub.token("oslo"))
hub.sees("oslo", "Healthy")
hub.git.git("branch", "other")
names = {"same": "main", "other": "other", "plain": "main"}
hub.push({f"shop/{name}.yaml": application(name) for name in names} | {
    f"shop/{name}-source.yaml": manifest("Source", "kube-system/" + name, git={"url": url, "branch": branch}) for name, branch in names.items()})
hub.reaches("Complete")
check(all(is_from_hub(name) and oslo.text(name) == "1.0.0 none" for name in names), "the hub sends the Sources that need no values")
for name, branch in names.items():
    shared = hub.git.git("ls-tree", "-r", "--name-only", branch, "chart", "shop").split()
    check(oslo.must("GET", SOURCES + name)["status"]["files"] == len(shared) + 2, name + " has the picture, and one stub in place of all sites' values")

hub.push({f"shop/{name}.yaml": application(name, "../sites/${site.name}.yaml") for name in ("same", "other")})
hub.reaches("Complete")
check(oslo.text("same") == oslo.text("other") == "1.0.0 own", "the site reads its values, also from a branch that has not changed")
check([name for name in names if is_from_hub(name)] == ["plain"] and "siteValues" in str(hub.status()["notes"]), "it clones only those Sources, with a note")

overlay = json.loads(application("overlay"))
overlay["spec"] = {"source": "plain", "path": "overlay", "targetNamespace": "default"}
hub.push({"shop/overlay.yaml": json.dumps(overlay), "overlay/kustomization.yaml": json.dumps({"resources": [url + "//sites/base?ref=main"]})})
hub.reaches("Complete")
check(oslo.text("base") == "remote" and is_from_hub("plain"), "it also fetches a remote base in that directory")

local = json.loads(application("local", "../sites/oslo.yaml"))
local["spec"]["source"] = "plain"
oslo.must("POST", APPS, local)
hub.until("an Application that was created at the site gets its values too", lambda: oslo.text("local") == "1.0.0 own" and is_from_hub("plain"))
check(len(clones()) == 1, "through a second Source")
hub.do("pause")
push_to_all({"sites/oslo.yaml": "note: early", "shop/menu.yaml": config_map("menu", "early")})
hub.until("the values are ahead of the rollout", lambda: "different commits" in oslo.must("GET", APPS + "local")["status"]["message"])
check(oslo.text("local") == "1.0.0 own" and reason("local") == "SourceNotReady", "so it waits, and they are not mixed with its files")
hub.do("resume")
push_to_all({"sites/oslo.yaml": "note: later", "shop/menu.yaml": config_map("menu", "two")})
hub.until("and follows them", lambda: oslo.text("local") == "1.0.0 later")
hub.reaches("Complete")
hub.do("pause")
push_to_all({"sites/oslo.yaml": "note: more", "chart/templates/b.yaml": "{{ if eq .Values.note `more` }}" + config_map("added-{{ .Release.Name }}", "new") + "{{ end }}"})
hub.until("new values come with the files that were added for them", lambda: oslo.text("added-local"))
hub.do("resume")
hub.git.commit({"a.yaml": config_map("included", "{{ .Values.note }}")}, repo="templates")
oslo.must("POST", SOURCES, {"metadata": {"name": "templates"}, "spec": {"git": {"url": reachable.url("templates")}}})
oslo.patch(APPS + "local", {"spec": {"include": [{"source": "templates", "at": "chart/templates"}]}})
hub.until("the file of an included Source replaces that of the second Source", lambda: oslo.text("included") == "more")
oslo.must("DELETE", APPS + "local")
hub.until("its second Source is deleted with it", lambda: not clones())

hub.push({"indirect/kustomization.yaml": "resources: [../sites/extra]", "sites/extra/kustomization.yaml": "resources: [a.yaml]",
          "sites/extra/a.yaml": config_map("extra", "indirect"), "apart/a.yaml": config_map("apart", "one"),
          "Chart.yaml": "{apiVersion: v2, name: top, version: 1.0.0}", "templates/a.yaml": config_map("top", "{{ .Files.Get `sites/oslo.yaml` }}")})
hub.reaches("Complete")
oslo.must("POST", APPS, local | {"spec": {"source": "plain", "path": "indirect", "targetNamespace": "default", "pruneLimit": "100%"}})
hub.until("a kustomization that refers to the directory gets it", lambda: oslo.text("extra") == "indirect" and reason("local") == "Synced")
oslo.patch(APPS + "local", {"spec": {"path": "typo"}})
hub.until("a wrong path is still a failure", lambda: reason("local") == "RenderFailed")
oslo.patch(APPS + "local", {"spec": {"path": "apart"}})
hub.until("the second Source goes when it is no longer needed", lambda: oslo.text("apart") and not clones())
oslo.patch(APPS + "local", {"spec": {"path": "."}})
check(hub.until("a chart has the directory among its files", lambda: oslo.admin("GET", "/api/v1/namespaces/default/configmaps/top")[1].get("data")) == {"text": "note: more"},
      "and is not installed without it")
oslo.must("DELETE", APPS + "local")
push_to_all({"shop/plain.yaml": None, "shop/overlay.yaml": None})
hub.reaches("Complete")
check(is_from_hub("plain"), "the site does not clone a Source that nothing uses")
done()
