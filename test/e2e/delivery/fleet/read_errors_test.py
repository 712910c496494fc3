#!/usr/bin/env python3
"""A site that cannot read which commit it runs takes no other, because it could not tell an older one from a newer one."""
import hashlib
from pathlib import Path

from fleet import Hub, Site, config_map
from lib import check, done
from lib.faults import unreadable

hub = Hub({"fleet.yaml": "applications: [{name: shop, path: shop}]", "shop/map.yaml": config_map("prices", "old")})
site = Site(hub, "oslo", hub.token("oslo"))
hub.sees("oslo", "Healthy")
roots = Path(site.dir, "data/server/site/trees/roots")
taken, waiting = (roots / hashlib.sha256(name).hexdigest() for name in (b"taken", b"next"))
with unreadable(taken):
    hub.push({"shop/map.yaml": config_map("prices", "new")})
    site.until("the commit arrives", waiting.exists)
    hub.until("the hub shows the read error", lambda: taken.name in str(hub.status("oslo")))
    check(taken.is_symlink() and site.text("prices") == "old", "the site has not taken the commit")
site.until("it takes it when it can read again", lambda: site.text("prices") == "new")
done()
