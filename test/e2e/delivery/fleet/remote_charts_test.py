#!/usr/bin/env python3
"""A hub fetches the charts, dependencies and bases of a fleet.yaml once, and a bad one changes no site."""
import base64
import json
import shutil

from fleet import Hub, Site, config_map
from git_server import GitServer
from lib import IP, check, done, temp_dir
from remote_charts import Charts, manifest


def fleet_file(soak="0s"):
    applications = [{"name": "plain", "path": "plain"}, {"name": "overlay", "path": "overlay"},
                    {"name": "umbrella", "path": "umbrella"}, {"name": "at-site", "path": "umbrella", "renderAtSite": True},
                    {"name": "spare", "path": "plain", "sites": "kind=mistyped"}]
    return json.dumps({"applications": applications, "rollout": {"waves": [{"name": "all", "percent": "100", "soak": soak}]}})


def versions(site):
    return [site.text(name) for name in ("till", "umbrella", "at-site")]


def stops(*words):
    hub.until(f"the commit is stopped with {words}",
              lambda: (status := hub.status())["state"] == "Failed" and all(word in status["message"] for word in (hub.revision, *words)))


hub = Hub({"fleet.yaml": "applications: []"})
charts, base = Charts("1.0.0"), GitServer(str(temp_dir()))
base.commit({"base/kustomization.yaml": "resources: [a.yaml]", "base/a.yaml": config_map("base", "remote")})
oslo = Site(hub, "oslo", hub.token("oslo"))
hub.sees("oslo", "Healthy")
dependency = {"name": "till", "version": "1.x", "repository": charts.url}
hub.push({"fleet.yaml": fleet_file(), "plain/till.yaml": charts.helm_chart("till", "1.x", "${site.name}"),
          "plain/menu.yaml": config_map("menu", "one"), "overlay/kustomization.yaml": json.dumps({"resources": [base.url() + "//base?ref=main"]}),
          "umbrella/Chart.yaml": json.dumps({"apiVersion": "v2", "name": "shop", "version": "1.0.0", "dependencies": [dependency]}),
          "umbrella/values.yaml": "till: {note: a}"})
hub.reaches("Complete")
check(versions(oslo) == ["1.0.0 oslo", "1.0.0 a", "1.0.0 a"] and oslo.text("base") == "remote", f"everything has arrived: {versions(oslo)}")
check("application spare: no site has kind=mistyped" in hub.status()["message"], "a selector that matches no site is named")

charts.publish("1.1.0")
requests = len(charts.server.requests)
hub.kill()
hub.start()
late = Site(hub, "late", hub.token("late"))
hub.sees("late", "Healthy")
check(versions(late) == ["1.0.0 late", "1.0.0 a", "1.0.0 a"], f"a later site runs the same versions: {versions(late)}")
check(len(charts.server.requests) == requests, "and the restarted hub has fetched nothing for it")
hub.kill()
shutil.rmtree(hub.dir + "/data/server/hub/commits")  # A snapshot does not have them.
hub.start()
hub.until("a hub that has lost its files fetches again", lambda: len(charts.server.requests) > requests)
hub.until("and has both sites up to date", lambda: (status := hub.status())["state"] == "Complete" and status["sites"]["updated"] == 2)
check(not any("1.1.0" in request["path"] for request in charts.server.requests), "with the versions that it had resolved")
hub.do("revoke", "late")
late.stop()

hub.push({"fleet.yaml": fleet_file("1h")})
hub.until("the next commit soaks", lambda: "soaking" in hub.status()["message"])
check(versions(oslo) == ["1.1.0 oslo", "1.1.0 a", "1.1.0 a"], f"it has resolved the ranges again: {versions(oslo)}")
charts.server.down = True
hub.do("abort")
hub.until("the rollback needs no chart repository", lambda: versions(oslo) == ["1.0.0 oslo", "1.0.0 a", "1.0.0 a"])
charts.server.down = False
hub.push({"fleet.yaml": fleet_file()})
hub.reaches("Complete")

charts.server.down = True
hub.push({"plain/menu.yaml": config_map("menu", "two")})
stops("till", "503")
check(oslo.text("menu") == "one", "an unreachable chart changes no site")
charts.server.down = False
hub.reaches("Complete")
check(oslo.text("menu") == "two", "and its commit continues by itself")

charts.publish("2.0.0", "{{ if }}")
tree = hub.status("oslo")["offer"]
for version, note, cause in (("9.9.9", "a", "9.9.9"), ("2.0.0", "a", "templates/a.yaml"), ("1.0.0", "fail", "the note is wrong")):
    hub.push({"plain/till.yaml": charts.helm_chart("till", version, note), "plain/menu.yaml": config_map("menu", "three")})
    stops("HelmChart kube-system/till", cause)
check(hub.status("oslo")["offer"] == tree and oslo.text("menu") == "two", "a bad chart changes no site")

private, lan = Charts("3.0.0"), Charts("4.0.0", address=IP)
private.server.authorization = "Basic " + base64.b64encode(b"hub:secret").decode()
hub.push({"plain/till.yaml": private.helm_chart("till", "3.0.0"), "plain/lan.yaml": lan.helm_chart("lan", "4.0.0", annotations={"skerry.io/fetch": "site"})})
stops("401")
check(not lan.server.requests, "the hub does not fetch what is left to the sites")
hub.do("retry")  # It fails if the hub refuses it in this state.
hub.must("POST", "/api/v1/namespaces/kube-system/secrets", {"metadata": {"name": "charts"}, "stringData": {"username": "hub", "password": "secret"}})
hub.must("POST", "/apis/skerry.io/v1/namespaces/kube-system/sources",
         json.loads(manifest("Source", "kube-system/charts", chart={"url": private.url}, secretRef={"name": "charts"}, suspend=True)))
hub.reaches("Complete")
check((oslo.text("till"), oslo.text("lan")) == ("3.0.0 a", "4.0.0 a"), "the hub has the credentials, and the site fetches its own chart")

sources = "/apis/skerry.io/v1/namespaces/default/sources"
oslo.must("POST", sources, json.loads(manifest("Source", "default/helm-till", chart={"url": private.url, "name": "till", "version": "3.0.0"})))
status = oslo.until("a tenant names the same chart", lambda: oslo.must("GET", sources + "/helm-till").get("status"))
check("digest" not in status, "and does not get the hub's copy")

hub.push({"plain/lan.yaml": lan.helm_chart("lan", "4.0.1", annotations={"skerry.io/fetch": "site"})})
hub.reaches("Stopped")
check("4.0.1" in hub.status()["message"], "a site that cannot fetch a version is not healthy with the old one")
done()
