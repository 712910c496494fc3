#!/usr/bin/env python3
"""`skerry hub get` with real sites, of which one goes offline, and with simulated ones that are old or send bad reports."""
import gzip
import json
import os
import sqlite3

from fleet import SITES, Hub, Site
from inventories import INVENTORY, digest_of, full_report, reported_pod
from lib import SKERRY, check, done, sh
from simulated import Simulated, trust

PODS = "/api/v1/namespaces/default/pods/"
RBAC = "/apis/rbac.authorization.k8s.io/v1/"


def get(*words):
    return sh(SKERRY, "hub", "get", *words, *hub.own, "--config", "/dev/null", check=False)


def names(*words):
    return get(*words, "-o", "name").stdout.split()


def query(parameters=""):
    return hub.must("GET", INVENTORY + "?" + parameters)


def add_pod(site, name, image, phase):
    container = {"name": "main", "image": image, "env": [{"name": "PASSWORD", "value": "hunter2"}]}
    pod = {"metadata": {"name": name, "labels": {"app": name}}, "spec": {"containers": [container]}}
    site.until("the pod is created", lambda: site.admin("POST", PODS[:-1], pod)[0] == 201)
    status = {"name": "main", "image": image, "imageID": digest_of(image), "ready": False, "restartCount": 3}
    site.patch(PODS + name + "/status", {"status": {"phase": phase, "containerStatuses": [status]}})


def stored_sites():
    with sqlite3.connect(f"file:{hub.dir}/data/server/hub/inventory/inventory.db?mode=ro", uri=True) as database:
        return {row[0] for row in database.execute("SELECT site FROM objects UNION SELECT name FROM sites")}


claim = {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "data"},
         "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}
labels = {"app": "menu"}
menu = {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "menu"},
        "spec": {"replicas": 0, "selector": {"matchLabels": labels},
                 "template": {"metadata": {"labels": labels}, "spec": {"containers": [{"name": "menu", "image": "menu:1"}]}}}}
hub = Hub({"fleet.yaml": json.dumps({"applications": [{"name": "menu", "path": "menu"}]}), "menu/menu.yaml": json.dumps(menu)})
bergen = Site(hub, "bergen", hub.token("bergen", region="south"))
tromso = Site(hub, "tromso", hub.token("tromso", region="north"))
for site in (bergen, tromso):
    hub.sees(site.name, "Healthy")
    add_pod(site, "till", "shop/till:2", "Running")
    add_pod(site, "db", "postgres:" + ("16" if site is bergen else "17"), "Pending")
bergen.must("POST", "/api/v1/namespaces/default/persistentvolumeclaims", claim)
bergen.must("POST", "/api/v1/nodes", {"metadata": {"name": "n1"}, "status": {"nodeInfo": {"kubeletVersion": "v1.36.0"}}})
hub.until("all pods are reported", lambda: len(names("pods", "--field-selector", "summary.restarts=3")) == 4)

ISSUE = ("pods", "-l", "region=north", "--field-selector", "status.phase!=Running")
header, *rows = [line.split() for line in get(*ISSUE).stdout.splitlines()]
check(header == ["SITE", "NAMESPACE", "NAME", "READY", "STATUS", "RESTARTS", "AGE", "REPORTED"], f"the columns: {header}")
check([row[:6] + row[7:] for row in rows] == [["tromso", "default", "db", "0/1", "Pending", "3", "current"]], f"the northern pod that is not running: {rows}")
check(names("po", "-l", "region=south,app=till") == ["bergen/default/pod/till"], "-l takes labels of sites and of objects")
check(names("pods", "--image", "postgres") == ["bergen/default/pod/db", "tromso/default/pod/db"], "an image by name")
check(names("pods", "--image", "postgres:16") == ["bergen/default/pod/db"], "by tag")
check(names("pods", "--image", digest_of("postgres:17")) == ["tromso/default/pod/db"], "by digest")
check(names("pods", "-n", "elsewhere") == [], "-n selects a namespace")
check(digest_of("postgres:17") in get(*ISSUE, "-o", "wide").stdout and "phase: Pending" in get(*ISSUE, "-o", "yaml").stdout, "wide and yaml")
text = get("pods", "-o", "json").stdout
check(len(json.loads(text)["items"]) == 4 and "hunter2" not in text, "JSON has all pods, without environment values")
hub.until("nodes and claims are reported", lambda: "v1.36.0" in get("nodes").stdout and names("pvc") == ["bergen/default/persistentvolumeclaim/data"])
COPIES = "1 of 2 copies in sync: n1 InSync (primary), n2 Offline"
bergen.patch("/api/v1/namespaces/default/persistentvolumeclaims/data/status", {"status": {"conditions": [
    {"type": "Replicated", "status": "False", "reason": "LastCopy", "message": COPIES}]}})
hub.until("a claim shows the state of its copies", lambda: "LastCopy" in (table := get("pvc").stdout) and COPIES in table)
check(query("resource=deployments&name=menu")["items"][0]["metadata"]["annotations"] == {"skerry.io/application": "kube-system/menu"},
      "a workload names its Application")
summary, = query("resource=applications&as=summary&name=menu")["items"]
check((summary["sites"], summary["staleSites"], summary["health"]) == (2, 0, {"Healthy": 2}), f"the web page's summary: {summary}")
for words, cause in ((["secrets"], "do not report"), (["pods", "--field-selector", "status.phaze=x"], "status.phaze"), (["nodes", "--image", "x"], "no images")):
    result = get(*words)
    check(result.returncode != 0 and cause in result.stderr, f"{words} is refused: {result.stderr}")

paged, token = [], ""
while token is not None:
    page = query("limit=3&continue=" + token)
    paged, token = [*paged, [(one["site"]["name"], one["metadata"]["name"]) for one in page["items"]]], page.get("continue")
check(paged == [[("bergen", "db"), ("bergen", "till"), ("tromso", "db")], [("tromso", "till")]], f"pages: {paged}")

reader = hub.account_token("default", "reader")
check(hub.call("GET", INVENTORY, token=reader)[0] == 403, "a user without a role is refused")
hub.must("POST", RBAC + "clusterroles", {"metadata": {"name": "bergen"}, "rules": [
    {"apiGroups": ["skerry.io"], "resources": ["sites/inventory"], "resourceNames": ["bergen"], "verbs": ["get"]}]})
hub.kubectl("create", "clusterrolebinding", "bergen", "--clusterrole=bergen", "--serviceaccount=default:reader")
hub.until("the role takes effect", lambda: hub.call("GET", INVENTORY, token=reader)[0] == 200)
text = json.dumps(hub.call("GET", INVENTORY, token=reader)[1])
check("bergen" in text and "tromso" not in text, "a role for one site shows only that site")
hub.patch(SITES + "tromso", {"metadata": {"labels": {"team": "arctic"}}})
hub.patch(RBAC + "clusterroles/bergen", {"rules": [
    {"apiGroups": ["skerry.io"], "resources": ["sites/inventory"], "resourceNames": ["team=arctic"], "verbs": ["get"]}]})
hub.until("a role for a label shows its sites", lambda: "tromso" in json.dumps(hub.call("GET", INVENTORY, token=reader)[1]))
config = json.loads(hub.kubectl("config", "view", "--raw", "-o", "json"))
config["users"][0]["user"] = {"token": reader}
with open(hub.dir + "/reader.json", "w") as file:
    json.dump(config, file)
listed = sh(SKERRY, "hub", "get", "pods", "-o", "name", "--kubeconfig", file.name, "--config", "/dev/null").stdout.split()
check(listed == ["tromso/default/pod/db", "tromso/default/pod/till"], f"the command runs as the user of a kubeconfig: {listed}")
refused = sh(SKERRY, "hub", "alerts", "--kubeconfig", file.name, "--config", "/dev/null", check=False)
check(refused.returncode == 1 and "forbidden" in refused.stderr, f"and so does hub alerts: {refused.stderr}")

context = trust(hub)
old = Simulated(context, "old", hub.token("old")).connect().follow(hub.revision)
liar = Simulated(context, "liar", hub.token("liar")).connect("&features=inventory").follow(hub.revision)
pod = reported_pod("x", "x:1") | {"site": {"name": "tromso"}}
pod["metadata"]["labels"]["region"] = "north"
pod["summary"]["status"] = "a\ntromso\t\x1b[2J\",\"\\" + "x" * 400
hub.until("the hub stores the report", lambda: liar.send_inventory(full_report([("pods", pod)])) == {"version": "1"})
check(len(names("pods", "-l", "region=north")) == 2, "a site cannot claim another's name or region")
text = get("pods", "--site", "liar").stdout
check(len(text.splitlines()) == 2 and "\x1b" not in text, "its text stays in its cell")
check(all(len(line) < 200 for line in get("pods").stdout.splitlines() if not line.startswith("liar")), "and widens no other site's row")
check("error" in liar.send_inventory(gzip.compress(b" " * 50_000_000)), "a report that unpacks to 50 MB is rejected")
warnings = get("pods").stderr
check("reports no inventory: old" in warnings and "rejected (see its log): liar" in warnings, "both sites are named: " + warnings)
hub.must("DELETE", SITES + "liar")
hub.until("a deleted site's report is removed", lambda: stored_sites() == {"bergen", "tromso"})

token = query("limit=1")["continue"]
with sqlite3.connect(f"{hub.dir}/data/server/hub/inventory/inventory.db") as damaged:
    damaged.execute("UPDATE objects SET packed = x'00' WHERE site = 'tromso'")
damaged.close()
page = query("continue=" + token)
check(len(page["items"]) == 1 and "tromso" in page["sites"]["notReported"], f"a later page names a site whose report was damaged meanwhile: {page}")
hub.until("that site reports again", lambda: len(names("pods")) == 4)

reported = query("site=bergen")["items"][0]["site"]["reportedAt"]
bergen.patch(PODS + "till", {"metadata": {"annotations": {"note": "not reported"}}})
tromso.drop_packets()
tromso.must("DELETE", PODS + "db")
hub.sees("tromso", "Offline")
result = get(*ISSUE)
check(result.stdout.rstrip().endswith(" ago") and "out of date: tromso" in result.stderr, "an offline site answers with its age: " + result.stdout)
hub.must("DELETE", SITES + "old")
check(query("site=bergen")["items"][0]["site"]["reportedAt"] == reported, "a site without reported changes has sent nothing")

hub.kill()
hub.start()
hub.until("the report survives a restart", lambda: names(*ISSUE) == ["tromso/default/pod/db"])
hub.until("only the offline site is stale", lambda: query()["sites"]["stale"] == ["tromso"])

hub.kill()
for name in os.listdir(directory := hub.dir + "/data/server/hub/inventory"):
    os.remove(os.path.join(directory, name))
hub.start()
hub.until("a hub without reports, as after a failover, gets those of connected sites", lambda: len(names("pods")) == 2)
check("no inventory reported to this hub: tromso" in get(*ISSUE).stderr, "and names the others")
tromso.drop_packets(False)
hub.until("the site reports when it is back", lambda: names("pods", "--site", "tromso") == ["tromso/default/pod/till"])
tromso.must("DELETE", PODS + "till")
hub.until("a deleted pod goes", lambda: len(names("pods")) == 2)
done()
