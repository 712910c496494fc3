#!/usr/bin/env python3
"""Who approves a machine, what an unapproved one gets, and how the hub shows refusals and clones."""
import os
import shutil

from e2e.delivery.fleet.health import cause
from lib import IP, check, done
from machines import Office, mac, menu_at, remedy

TABLE = f"\ufeffSite;MAC address;label:kind;Time zone;Manager\r\nOslo;{mac(1).upper().replace(':', '-')};shop;Europe/Oslo;\r\nbergen;{mac(2)};kiosk;;\r\nbodo;{mac(5)};;;\r\n"
hub = Office({"machinesFile": "machines.csv"}, {"machines.csv": TABLE})
hub.notes("ignored: Manager")
check([row["state"] for row in hub.machines()] == ["Missing"] * 3, "declared machines are missing")

once = ["--enroll-token", hub.do("machines", "token", "--uses", "1")]
hub.do("keys", "rotate")
hub.do("keys", "retire")
oslo, bergen, stranger = hub.plug_in(1, *once), hub.plug_in(2), hub.plug_in(3, *hub.with_token)
hub.sees("oslo", "Healthy")
check(menu_at(oslo) == "shop", "an image from before a key rotation enrolls by its entry and token, with the labels from Git")
hub.until("it deletes its enrollment key", lambda: not os.path.exists(oslo.data + "/machine/key.json"))
waiting = hub.shows(2, "Pending", "only a machine with an enrollment token")
unknown = hub.shows(3, "Pending", "no entry")
check(unknown["fingerprint"] in hub.do(*remedy(hub.notes("waiting to enroll"), "skerry hub")), "the CLI lists the queue")
hub.until("the machine shows the same fingerprint", lambda: waiting["fingerprint"] in bergen.skerry("ready", *bergen.own).stderr)
check("bergen" not in bergen.tail() and not os.path.exists(bergen.data + "/machine/settings.json"), "an unapproved machine learns nothing")
check("SITE/NODE" in hub.refusal("machines", "approve", unknown["fingerprint"]), "a machine without an entry needs a place")
check("holds oslo/oslo" in hub.refusal("machines", "approve", unknown["fingerprint"], "oslo"), "approve takes no occupied place")
check("still runs" in hub.refusal("machines", "replace", unknown["fingerprint"], "oslo"), "and replace no running machine's")
viewer = hub.account_token(name="viewer", role="skerry:site-viewer", cluster=True)
requests = [("GET", None), ("POST", {"action": "approve", "fingerprint": waiting["fingerprint"]}), ("POST", {"action": "passphrase", "site": "oslo"})]
check([hub.call(method, "/v1-skerry/hub/machines", body, token=viewer)[0] for method, body in requests] == [200, 403, 403], "a viewer can only list")
leftover = shutil.copy(bergen.data + "/machine/key.json", bergen.data + "/machine/key.json.tmp1.0")
hub.do("machines", "approve", waiting["fingerprint"][:8])

hub.do("machines", "approve", unknown["fingerprint"], "typo", "--role", "agent")
hub.kubectl(*remedy(hub.refusal("machines", "approve", unknown["fingerprint"], "tromso"), "kubectl"))
hub.do("machines", "approve", unknown["fingerprint"], "tromso")

late = hub.plug_in(5, *once)
first = hub.shows(5, "Pending", "used up")
late.stop()
imaged = hub.blank(6)
shutil.copytree(late.data, imaged.data, dirs_exist_ok=True)
imaged.start(wait=False)
check(hub.shows(6, "Pending")["fingerprint"] != first["fingerprint"], "the image of a machine that has booted gets a new key")
imaged.stop()
misled = hub.plug_in(7, "--hub-ca-hash", "0" * 64)
hub.until("another hub is refused", lambda: "does not match hub-ca-hash" in misled.tail())
misled.stop()

print("a wildcard token for a declared site")
flags = ["--hub", f"https://{IP}:7443", "--site-name", "bodo", "--hub-token"]
bodo = hub.lan.machine().run("server", *flags, hub.token("b*"))
note = hub.notes("was refused as the site bodo")
bodo.stop()
bodo.run("server", *flags, hub.do(*remedy(note, "skerry hub")))
for name in "bodo", "bergen", "tromso":
    hub.sees(name, "Healthy")
hub.until("no interrupted write keeps the enrollment key", lambda: not os.path.exists(leftover))
hub.until("the refusal is gone", lambda: note not in hub.status()["notes"])
check(len({hub.do("machines", "passphrase", name) for name in ("oslo", "bergen")}) == 2, "each site has its own passphrase")

print("a clone")
oslo.stop()
copy = hub.blank(8)
shutil.copytree(oslo.data, copy.data, dirs_exist_ok=True)
oslo.start()
copy.start()
hub.sees("oslo", "Degraded", "cloned")
check(copy.host in cause(hub.status("oslo"), "SiteCloned")["message"], "the hub names its address")
copy.stop()
hub.sees("oslo", "Healthy")

hub.do("revoke", "oslo")
hub.shows(1, "Revoked")
blank = hub.plug_in(1, *hub.with_token)
hub.shows(1, "Pending", "revoked")
blank.stop()
for verb in ("reset", "revoke", "reset"):  # The second reset finds no key, and must keep the first.
    hub.do(verb, "oslo")
oslo.stop()
oslo.start()
stolen = hub.until("after a reset, its cluster is listed as revoked", lambda: [row for row in hub.machines() if "may be stolen" in row.get("message", "")])[0]
hub.kubectl(*remedy(hub.refusal("machines", "approve", stolen["fingerprint"]), "kubectl"))
hub.until("it can be approved only after a further command", lambda: not hub.refusal("machines", "approve", stolen["fingerprint"]))

print("a running machine's entry changes, and its disk is blank later")
hub.push({"machines.csv": TABLE.replace(mac(2), mac(9))})
hub.until("the hub records that it still runs", lambda: mac(9) in hub.must("GET", "/apis/skerry.io/v1/machines/bergen.bergen")["spec"]["entry"])
bergen.stop()
hub.sees("bergen", "Offline")
hub.plug_in(9, *hub.with_token)
hub.shows(9, "Pending", "another installation")
done()
