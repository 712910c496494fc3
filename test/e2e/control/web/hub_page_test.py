#!/usr/bin/env python3
"""The web page of a hub in Chromium, with a real site behind it. SCREENSHOTS=folder keeps pictures."""
import atexit
import json
import subprocess
from datetime import datetime, timezone

from browser import CHROMIUM, Browser
from e2e.delivery.fleet.fleet import Hub, Site, config_map
from e2e.delivery.fleet.health import deployment
from lib import SKERRY, check, done, own_mounts, sh, skip

if not CHROMIUM:
    skip("the web page is tested in chromium")
own_mounts()
PAGE, MARKUP = "https://127.0.0.1:6443/ui/", "<img src=x onerror=window.broken=1>"
MESSAGE = "Raise the prices " + MARKUP


def till(price):
    return {"till/till.yaml": deployment("till", f"echo 'price {price} {MARKUP}'; exec sleep 9999")}


def tills():
    return site.must("GET", "/api/v1/namespaces/default/pods?labelSelector=app%3Dtill")["items"]


def sections():
    return browser.text(".sections a").split()


def requests_to(name):
    browser.text()  # reads the events that have come
    return [url for url in browser.requests if f"/sites/{name}/proxy/" in url]


APPLICATIONS = [{"name": "till", "path": "till", "sites": "kind=shop"}, {"name": "sign", "path": "sign"},
                {"name": "flag", "path": "sign", "sites": "kind=ship"}]
hub = Hub({"fleet.yaml": json.dumps({"applications": APPLICATIONS}), "sign/sign.yaml": config_map("sign", "${site.name}"), **till(12)})
site = Site(hub, "oslo", hub.token("oslo", kind="shop"), "--hub-access", "full", node=True, heartbeat="3s")
Site(hub, "bergen", hub.token("bergen"), heartbeat="3s")
browser = Browser(hub.dir + "/browser")
browser.screen(1360, 900)
hub.sees("oslo", "Healthy")
hub.until("the first pod runs", lambda: [pod for pod in tills() if pod["status"]["phase"] == "Running"])
hub.sees("bergen", "Healthy")
first, old_pod = hub.revision, tills()[0]["metadata"]["name"]
earlier = datetime.now(timezone.utc).strftime("%Y-%m-%dT%H:%M:%S.%fZ")
hub.git.commit(till(13), MESSAGE)
hub.revision = hub.git.git("rev-parse", "HEAD")[:12]
hub.patch("/apis/skerry.io/v1/namespaces/kube-system/sources/gitops", {"metadata": {"annotations": {"skerry.io/sync": hub.revision}}})
hub.reaches("Complete")
hub.until("the old pod is gone", lambda: len(tills()) == 1)
pod = tills()[0]["metadata"]
replica_set, pod = pod["ownerReferences"][0]["name"], pod["name"]

print("the fleet")
browser.sign_in(PAGE, sh(SKERRY, "ui", *hub.own, "--config", "/dev/null").stdout.split("#token=")[1].strip())
browser.shows("the first page has the sites and the commit", "oslo", "bergen", MESSAGE)
browser.until("a hub has no sections for nodes, workloads or a timeline", lambda: sections() == ["Fleet", "Applications", "Rollouts", "Sources", "Events"])
browser.shows("it names an application's selector that matches no site", "no site has kind=ship", within=".notice")
check("no site has kind=ship" in hub.do("status"), "and so does skerry hub status")
browser.shows("it says that no alerts fire", "No alerts are firing", "no AlertReceiver", within=".alerts")
check(not browser.run("!!document.querySelector('.map')"), "there is no map while no site has a location")
browser.picture("hub-fleet")
hub.patch("/apis/skerry.io/v1/sites/bergen", {"spec": {"location": {"latitude": 60.4, "longitude": 5.3}}})
browser.until("the first location brings it", lambda: browser.run("document.querySelector('.map canvas')?.clientWidth > 0"))
browser.go("/sites?q=kind%3Dship")
browser.shows("a selector without sites says so", "No sites match", within="main")
browser.click(".sections a", "Applications")
browser.shows("the fleet's applications have their health and commit message", "till", "1 Healthy", MESSAGE, within="main")
browser.picture("hub-applications")
browser.click("main a", "till")
browser.shows("an application lists its commits and sites", "Commits in use", hub.revision[:7], "oslo", within="main")
browser.picture("hub-application")
browser.go("/fleet-applications/kube-system/sign")
browser.shows("sites with different values share the row of their commit", first, "2 sites", within="main table")
browser.click(".sections a", "Rollouts")
browser.shows("the history has both rollouts", "Rollout history", MESSAGE, first[:7], within="main")
browser.picture("hub-rollouts")
check(not requests_to("oslo"), "none of this has asked a site")

print("a site")
browser.go("/fleet-applications/kube-system/till")
browser.click("main a", "oslo")
browser.shows("the tree leads from the Application to its pod", "Application", "Deployment", replica_set, pod, within=".tree")
browser.picture("site-tree")
browser.click(".tree a", pod)
browser.click(".tabs a", "Logs")
browser.shows("its log is shown as text", f"price 13 {MARKUP}", within="main")
browser.picture("site-logs")
browser.click(".tabs a", "Terminal")
browser.shows("a link from skerry ui opens no terminal", "You may not open a terminal")
browser.click(".sections a", "Workloads")
browser.shows("the site's workloads are listed", pod, "Running", within="main")
site.must("POST", "/apis/apps/v1/namespaces/default/deployments", json.loads(deployment("printer", "echo out of paper; exit 3")))
browser.shows("and kept current", "printer-", within="main")
browser.picture("site-workloads")
browser.click(".sections a", "Health")
browser.shows("its health names a crash", "exited with code 3", "out of paper", within=".cause")
browser.picture("site-health")

print("the timeline")
browser.click(".sections a", "Timeline")
browser.shows("it has changes with their author, and restarts with their log", "till", "by system:admin", "out of paper", within=".entries")
browser.picture("site-timeline")
browser.go("/sites/oslo/timeline?at=" + earlier)
browser.shows("it shows the pods of an earlier moment", "Pods at", within="main")
browser.until("with the old pod, and without the later one", lambda: old_pod in (text := browser.text("main table")) and pod not in text)
browser.picture("site-moment")
browser.go("/sites/oslo/deployments/default/till?tab=History")
browser.shows("an object's history has the change", "price 12", "price 13", within=".entries")
browser.picture("site-history")

print("the terminal")
browser.sign_in(PAGE, hub.account_token(name="operator", role="skerry:rollout-operator", cluster=True))
browser.shows("an operator sees the fleet", "oslo", within="main")
browser.picture("hub-operator")
browser.go(f"/sites/oslo/pods/default/{pod}?tab=Terminal")
browser.click(".empty button", "Allow changes")
browser.click("button", "Connect")
browser.shows("an operator gets a shell through the hub", "Connected", "#")
browser.enter("echo $((6 * 7)) in $(cat /proc/1/comm)")
browser.shows("which runs in the site's pod", "42 in sleep", within=".terminal")
browser.picture("site-terminal")

print("sites that cannot be opened")
browser.go("/sites/bergen/pods")
browser.shows("a site that allows nothing says how to change that", "bergen cannot be opened", "hub-access", within="main")
browser.picture("site-closed")
site.drop_packets()
hub.sees("oslo", "Offline")
browser.go("/sites/oslo/pods")
browser.shows("an offline site says when it was last heard", "oslo is offline", "last heard", within="main")
browser.go("/fleet-applications")
browser.shows("and its applications are not shown as healthy", "1 site offline", "as last reported", within="main")
browser.picture("hub-offline")
browser.go("/sites")
browser.shows("the first page has its alert", "SiteOffline", "oslo", within=".alerts")
browser.picture("hub-alerts")
browser.run("window.confirm = () => true, true")
browser.click(".actions button:enabled", "Pause")
hub.until("an operator pauses the rollout", lambda: hub.must("GET", "/apis/skerry.io/v1/fleets/default")["spec"].get("paused"))

print("a machine that waits")
blank = subprocess.Popen(["unshare", "--uts", "sh", "-c", 'echo "$0" >/proc/sys/kernel/hostname; exec "$@"', MARKUP, SKERRY, "server", "--config", "/dev/null",
                          "--data-dir", hub.dir + "/blank", "--run-dir", hub.dir + "/blank-run", "--tpm", "off", "--enroll", "https://127.0.0.1:7443",
                          "--hub-ca-hash", hub.do("machines", "ca-hash")], stderr=subprocess.DEVNULL)
atexit.register(blank.kill)
browser.shows("the first page has the queue", "Pending", MARKUP, "Git has no entry", within=".machines")
blank.kill()
check(browser.run("document.querySelector('.machines td button').disabled"), "an operator cannot approve")
browser.sign_in(PAGE, hub.account_token(name="admin", role="skerry:fleet-admin", cluster=True))
browser.shows("an administrator sees the queue", "Pending", within=".machines")
browser.run("window.prompt = () => 'bodo/a', import('./actions.js').then(({changes}) => changes.allowed = true), true")
browser.click(".machines button:enabled", "Approve")
browser.shows("and approves the machine", "Approved", "bodo/a", within=".machines")
browser.picture("hub-machines")

check(not browser.run("window.broken") and not browser.faults, f"no script failed, and no text became markup: {browser.faults[:3]}")
done()
