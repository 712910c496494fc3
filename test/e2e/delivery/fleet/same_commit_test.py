#!/usr/bin/env python3
"""A commit that the hub has stored is rolled out again: after a force push, with a lost file, and with another path."""
import hashlib
import json
from pathlib import Path

from fleet import GitServer, Hub, Site, config_map
from lib import check, done, temp_dir
from remote_charts import manifest


def fleet_file(path, soak="0s"):
    return json.dumps({"applications": [{"name": "shop", "path": path}], "rollout": {"waves": [{"name": "all", "soak": soak}]}})


application = {"apiVersion": "skerry.io/v1", "kind": "Application", "metadata": {"namespace": "kube-system", "name": "team"},
               "spec": {"source": "team", "path": "team", "targetNamespace": "default"}}
hub = Hub({"fleet.yaml": fleet_file("shop"), "next.yaml": fleet_file("next", "1h"), "next/menu.yaml": config_map("menu", "next"),
           "shop/menu.yaml": config_map("menu", "one")})
oslo = Site(hub, "oslo", hub.token("oslo"))
hub.sees("oslo", "Healthy")
team = GitServer(str(temp_dir()))
team.commit({"team/a.yaml": config_map("team", "one")})
hub.push({"shop/team.yaml": json.dumps(application), "shop/source.yaml": manifest("Source", "kube-system/team", git={"url": team.url()}, interval="1s")})
commit = hub.revision
hub.until("the site has the further repository", lambda: oslo.text("team") == "one")
team.commit({"team/a.yaml": config_map("team", "two")})
hub.until("and its next commit", lambda: hub.status()["stableRevision"].startswith(commit + "-"))

hub.push({"shop/bad.yaml": json.dumps({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "no-ports"}})})
hub.reaches("Stopped")
earlier = hub.status()["stableRevision"]
hub.git.git("reset", "--hard", commit)
hub.patch("/apis/skerry.io/v1/namespaces/kube-system/sources/gitops", {"metadata": {"annotations": {"skerry.io/sync": "reset"}}})
hub.until("a force push has a rollout of its own", lambda: (now := hub.status()["stableRevision"]) != earlier and now.startswith(commit + "-"))
hub.sees("oslo", "Healthy")
check(oslo.text("team") == "two", "a force push does not rewind the further repository")

hub.stop()
digest = hashlib.sha256(config_map("team", "two").encode()).hexdigest()
lost = list(Path(hub.dir, "data/server/hub/commits").rglob("*" + digest[8:]))
check(len(lost) == 1, "the hub has stored the repository's file")
lost[0].unlink()
hub.start()
hub.push({"shop/menu.yaml": config_map("menu", "two")})
hub.reaches("Complete")
check(oslo.text("menu") == "two" and lost[0].exists(), "a lost file is fetched again")

hub.stop()
hub.argv += ["--gitops-path", "next.yaml"]
hub.start()
hub.until("another fleet file soaks", lambda: "soaking" in hub.status()["message"] and oslo.text("menu") == "next")
hub.do("abort")
hub.until("and can be rolled back", lambda: oslo.text("menu") == "two")
done()
