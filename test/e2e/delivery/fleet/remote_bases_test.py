#!/usr/bin/env python3
"""Remote bases whose URLs could name files, and unreachable submodules, through a hub."""
import pathlib

from fleet import Hub, Site, config_map
from git_server import GitServer
from lib import check, done, temp_dir


def stops(what, says):
    hub.until(what, lambda: hub.revision + " is not rolled out" in hub.status()["message"] and says in hub.status()["message"])


hub = Hub({"kustomization.yaml": "resources: [a.yaml]", "a.yaml": config_map("base", "none")})
team = GitServer(str(temp_dir()))
team.commit({"base/kustomization.yaml": "resources: [a.yaml]", "base/a.yaml": config_map("base", "one")})
pathlib.Path(team.root, "team").symlink_to(".")
BARE = team.url("team/repo").removesuffix(".git")
hub.push({"kustomization.yaml": f"resources:\n- {BARE}/base\n"})
hub.reaches("Complete")
oslo = Site(hub, "oslo", hub.token("oslo"))
hub.sees("oslo", "Healthy")
check(oslo.text("base") == "one", "a base needs no ref, .git or // in its URL")
for url in (BARE, team.url()):
    hub.push({"kustomization.yaml": f"resources:\n- {url}/gone\n"})
    stops("a directory that the base lacks is the cause, not a download", "not a valid directory")

late = hub.git.commit({"a.yaml": config_map("late", "one")}, repo="hidden")
pathlib.Path(hub.git.folder(), "sub").mkdir()
hub.git.git("update-index", "--add", "--cacheinfo", f"160000,{late},sub")
hub.push({".gitmodules": '[submodule "sub"]\npath = sub\nurl = ../late.git\n', "kustomization.yaml": "resources: [a.yaml]", "a.yaml": config_map("base", "two")})
hub.reaches("Complete")
check(oslo.text("base") == "two", "an unreachable submodule that is not needed stops nothing")
hub.push({"kustomization.yaml": None, "a.yaml": config_map("base", "three")})
hub.reaches("Degraded")
check(oslo.text("base") == "three" and "submodule sub " in str(hub.status()["undelivered"]), "one that is only scanned is reported")
hub.push({"kustomization.yaml": "resources: [a.yaml, sub/a.yaml]"})
stops("one that is needed stops the commit", "submodule sub: ")
pathlib.Path(hub.git.folder("hidden")).rename(hub.git.root + "/late.git")
hub.patch("/apis/skerry.io/v1/namespaces/kube-system/sources/gitops", {"spec": {"interval": "1s"}})
hub.reaches("Complete")
check(oslo.text("late") == "one", "until it can be fetched")
done()
