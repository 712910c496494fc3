#!/usr/bin/env python3
"""An abort reaches a site that has missed or refused the stable commit, and does not wait for another site's download."""
import json
import socket

from e2e.delivery.gitops.applying import config_map, documents, job
from fleet import Hub, Site
from lib import check, done
from remote_charts import manifest

SPARES = [{"name": name, "path": name} for name in ("left", "right")]


def files(text, soak="0s", others=SPARES, more=()):
    hook = config_map("migrated", text, {"helm.sh/hook": "pre-upgrade"})
    fleet = {"applications": [{"name": "till", "path": "till"}, *others], "rollout": {"absentTimeout": "1s", "waves": [{"name": "all", "soak": soak}]}}
    return {"fleet.yaml": json.dumps(fleet), "till/a.yaml": documents(config_map("till", text), hook, *more),
            "left/a.yaml": documents(config_map("left")), "right/a.yaml": documents(config_map("right"))}


def value(name):
    return oslo.admin("GET", "/api/v1/namespaces/default/configmaps/" + name)[1].get("data", {}).get("value")


def misses(commit):
    oslo.stop()
    hub.sees("oslo", "Offline")
    hub.push(commit)
    hub.reaches("Complete")
    hub.until("the absent site is offered it", lambda: hub.status("oslo")["offer"]["revision"] == hub.revision)


def returns_to(text, **options):
    commit = files(text, "1h", **options)
    hub.push(commit | {"fleet.yaml": commit["fleet.yaml"].replace('"1s"', '"1h"')})
    hub.until("the next commit is offered", lambda: hub.status("oslo")["offer"]["revision"] == hub.revision)
    oslo.start()
    hub.until("and the site takes it", lambda: value("till") == text)


hub = Hub(files("first"))
oslo = Site(hub, "oslo", hub.token("oslo"))
hub.sees("oslo", "Healthy")

misses(files("stable"))
extras = [f"extra-{n}" for n in range(8)]
returns_to("bad", more=[*map(config_map, extras), job("hangs", notes={"helm.sh/hook": "post-upgrade"})])
hub.do("abort")
hub.until("the site rolls back to the commit that it has missed", lambda: value("till") == "stable" and not any(map(value, extras)))
hub.sees("oslo", "Healthy")
check(value("migrated") == "stable", "with the upgrade hooks that it had never run")

misses(files("smaller", others=[]))
returns_to("worse")
hub.do("abort")
hub.sees("oslo", "Held", "would remove 2 of 3")
hub.until("while that commit needs a confirmation, the site runs what it ran before", lambda: value("till") == "stable" and value("left"))
hub.do("confirm", "oslo")
hub.until("the confirmed commit is an upgrade", lambda: value("till") == value("migrated") == "smaller" and not value("left"))

silent = socket.create_server(("127.0.0.1", 0))
silent.settimeout(60)
chart = manifest("HelmChart", "kube-system/slow", repo=f"http://127.0.0.1:{silent.getsockname()[1]}", chart="slow")
hub.push(files("last", "1h", [{"name": "slow", "path": "slow", "sites": "slow=yes"}]) | {"slow/a.yaml": chart})
hub.until("another commit soaks", lambda: value("till") == "last" and "soaking" in hub.status()["message"])
Site(hub, "late", hub.token("late", slow="yes"))
download, _ = silent.accept()
download.sendall(b"HTTP/1.1 200 OK\r\nContent-Length: 100000000\r\n\r\n")
hub.do("abort")
hub.until("the rollback arrives while the hub still downloads a new site's chart", lambda: download.send(b"#\n" * 500) and value("till") == "smaller")
done()
