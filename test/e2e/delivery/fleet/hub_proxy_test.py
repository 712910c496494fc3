#!/usr/bin/env python3
"""A site reaches its hub through the proxy of the setting https-proxy, and directly when that proxy fails. So do alerts."""

import atexit
import subprocess

from e2e.delivery.alerts.receivers import RECEIVERS, Webhook, receiver
from fleet import Hub, Site, config_map
from lib import IP, check, done, require, sh

hub = Hub({"fleet.yaml": "applications: [{name: a, path: a}]", "a/a.yaml": config_map("a", "1")})
with open(hub.dir + "/proxy.conf", "w") as file:
    file.write(f'Port 3128\nListen {IP}\nTimeout 600\nLogLevel Connect\nLogFile "{hub.dir}/proxy.log"\nBasicAuth user open-sesame\n')
proxy = subprocess.Popen(["tinyproxy", "-d", "-c", hub.dir + "/proxy.conf"])
atexit.register(proxy.kill)
require("the proxy listens", lambda: ":3128" in sh("ss", "-ltn").stdout)
hub.stop()
hub.argv += ["--http-proxy", f"user:open-sesame@{IP}:3128"]
hub.start()

site = Site(hub, "quay", hub.token("quay"), "--https-proxy", f"user:open-sesame@{IP}:3128")
hub.until("the site gets its files", lambda: site.text("a") == "1")
with open(hub.dir + "/proxy.log") as file:
    check(f"CONNECT {IP}:7443" in file.read() and "directly" not in site.tail(100000), "through the proxy")

chat = Webhook(host=IP)
hub.must("POST", RECEIVERS, receiver("chat", url=chat.url, alerts=["SiteOffline"], groupWait="1s", groupInterval="1s"))
site.stop()
hub.until("an alert is sent", lambda: chat.messages)
with open(hub.dir + "/proxy.log") as file:
    check("POST " + chat.url in file.read(), "through the hub's proxy")

proxy.kill()
site.start()
hub.until("without the proxy, the next one is sent directly", lambda: chat.messages[-1]["status"] == "resolved")
hub.push({"a/a.yaml": config_map("a", "2")})
hub.until("without the proxy it is not cut off", lambda: site.text("a") == "2")
check("connected to the hub directly" in site.tail(100000), "and logs a warning")
check("open-sesame" not in site.tail(100000), "that does not have the password")
done()
