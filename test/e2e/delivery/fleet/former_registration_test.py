#!/usr/bin/env python3
"""A site whose registration is stored as release 31cf7654 left it gains two servers, which carry on without the first.

That release kept the hub's identity in a file and shared only the key. test/compatibility/last_release runs its executable."""
import os

from hubs import SITES, Hubs, menu_at, repository, url_of
from lib import Lan, check, done

SECRET = "/api/v1/namespaces/kube-system/secrets/skerry-site-key"

lan = Lan()
hubs = Hubs(lan, 1)
first = hubs.start_site("shop", url_of(hubs.alive[0]), "--hub-heartbeat", "1s", "--cluster-init")
hubs.sees("shop", "Healthy")
registered = hubs.get(SITES + "shop")["metadata"]["uid"]

lan.until("the site has shared what it knows of the hub", lambda: "hub-state.json" in first.must("GET", SECRET)["data"])
secret = first.must("GET", SECRET)
first.must("PUT", SECRET, secret | {"data": {"key": secret["data"]["key"]}})
check(list(first.must("GET", SECRET)["data"]) == ["key"], "the Secret has only the key")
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
