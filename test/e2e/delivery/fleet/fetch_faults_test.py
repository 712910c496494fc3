#!/usr/bin/env python3
"""A hub is killed during a fetch, rolls back while fetches hang, and fetches with a full disk."""
import json
import pathlib
import threading

from fleet import Hub, Site, config_map
from lib import check, done, own_mounts, sh
from remote_charts import Charts, manifest


class HangingCharts(Charts):
    """It accepts connections, and answers only after `released` is set."""

    def __init__(self):
        super().__init__("1.0.0")
        self.connections, self.released = [], threading.Event()
        answer = self.server.server.finish_request

        def hang(connection, client):
            self.connections.append(connection)
            self.released.wait()
            answer(connection, client)
        self.server.server.finish_request = hang


def fleet_file(soak):
    return json.dumps({"applications": [{"name": "shop", "path": "shop"}, {"name": "extra", "path": "extra", "sites": "extra=yes"}],
                       "rollout": {"waves": [{"name": "all", "soak": soak}]}})


own_mounts()
hub = Hub({"fleet.yaml": fleet_file("0s"), "shop/menu.yaml": config_map("menu", "one"), "extra/a.yaml": config_map("a", "one")})
charts, late, newer = Charts("1.0.0", "1.1.0", "1.2.0", "1.3.0"), HangingCharts(), HangingCharts()
oslo = Site(hub, "oslo", hub.token("oslo"))
hub.sees("oslo", "Healthy")
hub.push({"shop/till.yaml": charts.helm_chart("till", "1.0.0")})
hub.reaches("Complete")
hub.push({"fleet.yaml": fleet_file("1h"), "shop/till.yaml": charts.helm_chart("till", "1.1.0"), "extra/late.yaml": late.helm_chart("late", "1.0.0")})
hub.until("a commit soaks", lambda: "soaking" in hub.status()["message"] and oslo.text("till") == "1.1.0 a")
hub.push({"fleet.yaml": fleet_file("0s"), "shop/newer.yaml": newer.helm_chart("newer", "1.0.0")})
hub.until("the fetch for a newer commit hangs", lambda: newer.connections)
hub.patch("/apis/skerry.io/v1/sites/oslo", {"metadata": {"labels": {"extra": "yes"}}})
hub.until("so does that for a relabelled site", lambda: late.connections)
hub.kill()
late.connections.clear()
hub.start()
hub.until("the restarted hub fetches again", lambda: late.connections)
hub.do("abort")
hub.until("the site rolls back", lambda: oslo.text("till") == "1.0.0 a")
check("cannot fetch" not in str(hub.status("oslo")) + str(hub.status()), "before the fetch has ended")
late.released.set()
newer.released.set()
hub.reaches("Complete")
check(oslo.text("late") == oslo.text("newer") == "1.0.0 a", "both fetches finish")

data = pathlib.Path(hub.dir, "data/server")
for version, store in (("1.2.0", data / "hub/commits"), ("1.3.0", data / "gitops/trees")):
    hub.kill()
    sh("sh", "-ec", 'mv "$0" "$0.old"; mkdir "$0"; mount -t tmpfs -o size=2m none "$0"; cp -a "$0.old/." "$0"', str(store))
    hub.start()
    before, unused = oslo.text("till"), HangingCharts()
    hub.push({"shop/till.yaml": charts.helm_chart("till", version),
              "shop/unused.yaml": manifest("Source", "kube-system/unused", chart={"url": unused.url, "name": "till", "version": "1.0.0"})})
    hub.until("a fetch begins", unused.connections.copy)
    sh("dd", "if=/dev/zero", f"of={store}/filler", "bs=4k", check=False)
    unused.released.set()
    hub.until(f"a full {store.name} directory stops the commit", lambda: hub.status()["state"] == "Failed" and "No space left" in hub.status()["message"])
    check(oslo.text("till") == before, "and changes no site")
    (store / "filler").unlink()
    hub.reaches("Complete")
    check(oslo.text("till") == version + " a" and not hub.status().get("notes"), "it continues by itself, and leaves nothing to the sites")
done()
