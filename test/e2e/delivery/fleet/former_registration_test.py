#!/usr/bin/env python3
"""A site whose registration is stored as release 31cf7654 left it gains two servers, which carry on without the first.

That release kept the hub's identity in a file and shared only the key. test/compatibility/last_release runs its executable."""
import os
import time

from hubs import SITES, Hubs, menu_at, repository, url_of
from lib import Lan, check, done

SECRET = "/api/v1/namespaces/kube-system/secrets/skerry-site-key"

lan = Lan()
hubs = Hubs(lan, 1)
first = hubs.start_site("shop", url_of(hubs.alive[0]), "--hub-heartbeat", "1s", "--cluster-init")
hubs.sees("shop", "Healthy")
registered = hubs.get(SITES + "shop")["metadata"]["uid"]

lan.until("the site has shared what it knows of the hub", lambda: "hub-state.json" in first.must("GET", SECRET)["data"])


def has_only_key():
    """A site that has just registered may still be writing the Secret."""
    first.patch(SECRET, {"data": dict.fromkeys(set(first.must("GET", SECRET)["data"]) - {"key"})})
    time.sleep(2)
    return list(first.must("GET", SECRET)["data"]) == ["key"]


lan.until("the Secret has only the key", has_only_key)
first.stop()
os.remove(first.argv[first.argv.index("--data-dir") + 1] + "/server/site/hub-state.json")
first.start()

others = [lan.machine().run("server", *first.joining()) for _ in range(2)]
lan.wait_voters(first, 3)
first.kill()
leader = lan.leader(others)
hubs.push(repository("second"))
lan.until("a server without hub settings gets the next commit", lambda: menu_at(leader) == "second")
check([site["metadata"]["uid"] for site in hubs.get(SITES.rstrip("/"))["items"]] == [registered], "as the same site")
done()
