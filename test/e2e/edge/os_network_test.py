#!/usr/bin/env python3
"""An OS update waits for secret settings that have no order yet, and is Unhealthy if its firewall breaks the pod network."""
from lib import Lan, done, sh
from lib.os_host import PLANS, OsHost, os_plan

FIREWALL = "add table inet strict; add chain inet strict through { type filter hook forward priority 0; }; " \
           "add rule inet strict through ip saddr 10.42.0.0/16 drop"
lan, host = Lan(), OsHost()
host.add_program("systemd-sysupdate", "")
box = lan.machine("box")
box.set_up("server", "--os-update-command", "systemd-sysupdate", *host.flags, node=True)
box.argv = host.wrapper + box.argv
box.start()


def reports(words):
    lan.until("the plan says " + words, lambda: words in str(box.ask("GET", PLANS + "/os")))


lan.until("the node is Ready", lambda: box.is_ready(box))
SECRETS = "/api/v1/namespaces/kube-system/secrets"
box.must("POST", SECRETS, {"metadata": {"name": "skerry-settings", "labels": {"skerry.io/from-hub": "true"}}, "stringData": {"os-update-command": "new"}})
box.must("POST", PLANS, os_plan("2"))
reports("has not taken its settings from the hub")
box.must("DELETE", SECRETS + "/skerry-settings")
box.until("it asks for a reboot", host.reboot_request.exists)
sh(*box.inside, "nft", FIREWALL)
box.argv += ["--upgrade-timeout", "20s"]
host.reboot(box, "2")
reports("Unhealthy: the pod network has a fault")

sh(*box.inside, "nft", "delete table inet strict")
lan.until("without the firewall, the node is Ready", lambda: box.is_ready(box))
box.patch(PLANS + "/os", {"spec": {"attempt": 1}})
reports("Complete")
done()
