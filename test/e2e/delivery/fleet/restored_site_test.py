#!/usr/bin/env python3
"""A site that is restored from its snapshot on an empty disk is known to its hub, although its token is used up."""
import json
import shutil

from fleet import Hub, Site, config_map
from lib import SKERRY, done, sh

hub = Hub({"fleet.yaml": json.dumps({"applications": [{"name": "menu", "path": "menu"}]}), "menu/a.yaml": config_map("menu", "soup")})
site = Site(hub, "shop", hub.token("shop"))
hub.until("the site has the first commit", lambda: site.text("menu") == "soup")

settings = [*site.own, "--config", "/dev/null", "--snapshot-dir", site.dir + "/snapshots"]
sh(SKERRY, "snapshot", "save", "evening", *settings)
site.stop()
shutil.rmtree(site.dir + "/data")
sh(SKERRY, "snapshot", "restore", "evening", *settings)
hub.push({"menu/a.yaml": config_map("menu", "tea")})
site.start()
hub.until("the restored site gets the next commit", lambda: site.text("menu") == "tea")
done()
