#!/usr/bin/env python3
"""A hub rolls out without an unreachable submodule, prunes nothing for it, and delivers it when it arrives."""
import json
import pathlib
import shutil

from fleet import Hub, Site, config_map
from git_server import GitServer
from lib import check, done, temp_dir
from remote_charts import manifest

SOURCE = "/apis/skerry.io/v1/namespaces/kube-system/sources/gitops"
FLEET = {"applications": [{"name": "shop", "path": "shop", "pruneLimit": "100%"},
                          {"name": "late", "path": "late", "pruneLimit": "100%", "sites": "late=yes"}],
         "rollout": {"waves": [{"name": "all", "soak": "0s"}]}}


def link(path, url, commit, more="", repo="repo"):
    pathlib.Path(hub.git.folder(repo), path).mkdir(parents=True, exist_ok=True)
    hub.git.git("update-index", "--add", "--cacheinfo", f"160000,{commit},{path}", repo=repo)
    return {".gitmodules": f'[submodule "one"]\npath = {path}\nurl = {url}\n{more}'}


def stops(what, says):
    hub.until(what, lambda: "is not rolled out" in (message := hub.status()["message"]) and hub.revision in message and says in message)


def lose_files(files=None):
    hub.kill()
    shutil.rmtree(hub.dir + "/data/server/hub/commits")
    if files:
        hub.revision = hub.git.commit(files)[:12]
    hub.start()


hub = Hub({"fleet.yaml": json.dumps(FLEET), "shop/a.yaml": config_map("a", "one"), "shop/b.yaml": config_map("b", "one"),
           "shop/c.yaml": config_map("c", "one"), "late/kustomization.yaml": "resources: []"})
oslo = Site(hub, "oslo", hub.token("oslo"))
hub.sees("oslo", "Healthy")
first, second = GitServer(str(temp_dir())), GitServer(str(temp_dir()))
module, inner = first.commit({"m.yaml": config_map("module", "one")}), second.commit({"i.yaml": config_map("inner", "one")})
first.down = second.down = True

hub.push({"shop/b.yaml": None, **link("shop/sub", first.url(), module)})
stops("a commit is stopped if an object may have moved", "ConfigMap default/b is gone")
hub.push(link("shop/sub", first.url(), module, "update = none\n"))
hub.reaches("Complete")
check(oslo.text("b") is None, "the remedy lets it through")

hub.push({"shop/a.yaml": config_map("a", "two"), **link("shop/sub", first.url(), module)})
hub.reaches("Degraded")
check("application shop: the submodule shop/sub" in str(hub.status()["undelivered"]), "a Fleet that lacks a submodule is not Complete")
check(oslo.text("a") == "two" and "left out submodule shop/sub: " in str(hub.status()["notes"]), "a scan leaves the submodule out, with a note")
hub.git.commit({"kustomization.yaml": "resources: [sub/i.yaml]", **link("sub", second.url(), inner, repo="base")}, repo="base")
lose_files({"shop/c.yaml": None, "late/kustomization.yaml": json.dumps({"resources": [hub.git.url("base")]})})
hub.reaches("Degraded")
check(oslo.text("c") is None, "later removals do not wait for it, even if the hub has lost its files")
claim = json.dumps({"apiVersion": "v1", "kind": "PersistentVolumeClaim",
                    "metadata": {"name": "data", "annotations": {"skerry.io/prune": "true", "skerry.io/health": "ignore"}},
                    "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"}}}})
hub.push({"shop/claim.yaml": claim})
hub.reaches("Degraded")
hub.push({"shop/claim.yaml": None})
stops("but that of data does", "PersistentVolumeClaim default/data is gone")
hub.push({"shop/claim.yaml": claim})
hub.reaches("Degraded")

late = Site(hub, "late", hub.token("late", late="yes"))
hub.until("a later site lacks the submodule of a base", lambda: "submodule sub: " in str(hub.status("late")))
second.down = False
hub.until("and gets it without a commit", lambda: late.text("inner"))
first.down = False
hub.patch(SOURCE, {"metadata": {"annotations": {"skerry.io/sync": "again"}}})
hub.until("all sites get that of the fleet's repository", lambda: oslo.text("module") and late.text("module"))
hub.until("and the notes go", lambda: hub.status()["state"] == "Complete" and not hub.status().get("notes"))

second.down = True
inner = second.commit({"i.yaml": config_map("inner", "two")})
hub.git.commit(link("sub", second.url(), inner, repo="base"), repo="base")
hub.push({})
stops("a commit waits for a submodule that its base needs", "submodule sub: ")
second.down = False
hub.reaches("Complete")
check(late.text("inner") == "two", "and fetches the base again")

first.down = True
hub.push(link("shop/sub", first.url(), first.commit({})))
stops("a submodule that sites have is not left out", "submodule shop/sub: ")
lose_files({"shop/a.yaml": config_map("a", "three")})
stops("nor by a hub that has lost its files", "submodule shop/sub: ")
check(oslo.text("module") and oslo.text("a") == "two", "and no site has changed")
first.down = False
hub.push({"fleet.yaml": None, "late/kustomization.yaml": None})
stops("such a hub also refuses a commit that has lost its fleet file", "gave each site its own applications")

proxy = GitServer(str(temp_dir()))
hub.git.git("branch", "other")
hub.patch(SOURCE, {"spec": {"git": {"url": hub.git.url().replace("//", "//hub:hidden@")}}})
hub.push({"fleet.yaml": json.dumps(FLEET), "late/kustomization.yaml": "resources: []", **link("unused", "../gone.git", module, f"""[submodule "two"]
path = shop/sub\nurl = {first.url()}\n"""),
          "shop/source.yaml": manifest("Source", "kube-system/other", git={"url": hub.git.url(), "branch": "other"}, secretRef={"name": "proxy"}),
          "shop/proxy.yaml": json.dumps({"apiVersion": "v1", "kind": "Secret", "metadata": {"namespace": "kube-system", "name": "proxy"},
                                         "stringData": {"proxy": proxy.base}})})
hub.until("a commit names a proxy for the hub's repository", lambda: hub.status()["revision"] == hub.revision)
check(not proxy.requests and "each site fetches" not in str(hub.status()), "the hub does not use it for the password in its URL")
check("submodule unused: " in str(hub.status()) and "hidden" not in str(hub.status()), "nor does a note show the password")

hub.reaches("Complete")
hub.git.git("update-index", "--force-remove", "unused")
hub.push({"v2/a.yaml": config_map("a", "four"), **link("v2/db", "../gone.git", module, f'[submodule "two"]\npath = shop/sub\nurl = {first.url()}\n')})
hub.reaches("Complete")
moved = {**FLEET["applications"][0], "path": "v2"}
hub.push({"fleet.yaml": json.dumps({**FLEET, "applications": [moved, FLEET["applications"][1]]})})
stops("a new path that leads to a missing submodule may not remove objects", "may have moved to the submodule v2/db")
hub.push({"fleet.yaml": json.dumps({**FLEET, "applications": [{**moved, "sites": "v2=yes"}, *FLEET["applications"]]})})
hub.reaches("Complete")
hub.patch("/apis/skerry.io/v1/sites/oslo", {"metadata": {"labels": {"v2": "yes"}}})
hub.until("a site that a label moves there defers pruning", lambda: "PruneDeferred" in str(oslo.must("GET", "/apis/skerry.io/v1/applications")))
check(oslo.text("a") == "four" and oslo.text("module"), "and applies the rest")
done()
