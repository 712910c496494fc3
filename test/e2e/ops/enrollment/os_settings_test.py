#!/usr/bin/env python3
"""An OS update does not run the old command while the settings with a new one have failed."""
from pathlib import Path

from lib import check, done
from lib.os_host import PLANS, OsHost, os_plan
from machines import Office, mac

host = OsHost()
RAN = Path(host.root, "ran")
SETTINGS = {"upgrade-soak": "1s", "os-update-command": f"echo old >>{RAN}"}
hub = Office({"sites": {"oslo": {"machines": [{"name": "box", "mac": mac(1)}]}}})
hub.set_secret("oslo.skerry-settings", SETTINGS)
box = hub.blank(1, *hub.with_token, *host.flags, node=True)
box.argv[len(box.inside):len(box.inside)] = host.wrapper
box.start(wait=False)
hub.sees("oslo", "Healthy")

NEW = SETTINGS | {"os-update-command": f"echo new >>{RAN}"}
hub.set_secret("oslo.skerry-settings", NEW | {"hub-proxy": '"http://127.0.0.1:9"'})
hub.sees("oslo", "Degraded", "hub-proxy")
check("restarting to try" not in box.tail(10**6), "a malformed proxy is refused without a trial")
box.must("POST", PLANS, os_plan("2"))
hub.until("the plan waits", lambda: "has not taken its settings" in str(box.ask("GET", PLANS + "/os")))
hub.layout["settings"] = {"max-pods": 50}
hub.commit()
hub.until("settings from Git list the node", lambda: box.kubectl("get", "nodesettings", "-o", "jsonpath={..pendingNodes[0]}") == "box")
hub.set_secret("oslo.skerry-settings", NEW)
hub.until("it continues with the corrected settings", host.reboot_request.exists)
check(RAN.read_text() == "new\n", "and runs only their command")
done()
