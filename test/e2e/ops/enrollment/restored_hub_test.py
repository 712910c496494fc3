#!/usr/bin/env python3
"""A restored hub gives a site whose revocation it has forgotten no secret, and can unlock a machine that it has forgotten."""
import atexit
import os

from lib import SKERRY, check, done, sh
from machines import Office, mac, remedy
from swtpm import Tpm

hub = Office({"sites": {site: {"machines": [{"name": "a", "mac": mac(number)}]} for number, site in ((1, "oslo"), (2, "bergen"))}})


def plug_in_sealed(number):
    tpm = Tpm()
    machine = hub.blank(number, *hub.with_token, "--tpm", tpm.socket, node=True)
    sh("mount", "--mkdir", "-t", "tmpfs", "tmpfs", machine.dir + "/run")
    atexit.register(sh, "umount", "-l", machine.dir + "/run")
    atexit.register(machine.lose_power)
    machine.start(wait=False)
    hub.shows(number, "Ready")
    return machine, tpm


def boot_with_cleared(machine, tpm):
    machine.lose_power()
    sh("umount", "-l", machine.dir + "/run")
    sh("mount", "-t", "tmpfs", "tmpfs", machine.dir + "/run")
    tpm.clear()
    machine.start(wait=False)


stolen, stolen_tpm = plug_in_sealed(1)
sh(SKERRY, "snapshot", "save", *hub.own, "--config", os.devnull)
later, later_tpm = plug_in_sealed(2)
stolen.stop()
hub.do("revoke", "oslo")
hub.stop()
sh(SKERRY, "snapshot", "restore", "latest", *hub.own, "--config", os.devnull)
hub.start()
hub.set_secret("oslo.age", {"key": "rotated"})
stolen.start(wait=False)
hub.sees("oslo", "Degraded", "withholds secrets")
check("secret/age" not in hub.until("its API answers", lambda: stolen.kubectl("-n", "kube-system", "get", "nodes,secrets", "-o", "name")), "it has not got the rotated key")
boot_with_cleared(stolen, stolen_tpm)
hub.shows(1, "Locked", "the hub was restored")
hub.do("revoke", "oslo", "bodo")
check(hub.must("GET", "/apis/skerry.io/v1/sites/bodo")["spec"]["revoked"], "a site that the snapshot lacks can be revoked again")
approval = remedy(hub.until("the later site is refused", lambda: [row["message"] for row in hub.machines() if row["state"] == "Refused"])[0], "skerry hub")
hub.do("revoke", "bergen")
hub.do("reset", "bergen")
check(hub.must("GET", "/apis/skerry.io/v1/sites/bergen")["metadata"]["annotations"]["skerry.io/revoked-key"] == "unknown",
      "a reset records the revocation of a key that the snapshot lacks")
hub.until("its cluster may be the stolen one", lambda: any("a machine of bergen was revoked" in row.get("message", "") for row in hub.machines()))
check(not hub.refusal(*approval), "it may also be the replacement, so a user can approve it")
hub.kubectl(*remedy(hub.notes("the hub was restored"), "kubectl"))
hub.until("the note ends", lambda: "withholds" not in str(hub.status()))
hub.shows(1, "Locked", "revoked")
check("not found" in hub.refusal("revoke", "mistyped"), "after the check, an unknown site is an error again")

print("the later machine is locked, and cannot store its key")
boot_with_cleared(later, later_tpm)
locked = hub.shows(2, "Locked", "no record of its disk")
RECORD = later.data + "/machine/disk-key.json"
os.remove(RECORD)
os.makedirs(RECORD + "/obstacle")
hub.do(*remedy(locked["message"], "skerry hub"))
hub.sees("bergen", "Degraded", "cannot be sealed")
sh("rm", "-r", RECORD)
hub.sees("bergen", "Healthy")
check(os.path.isfile(RECORD), "it seals the key once it can")
hub.must("DELETE", "/apis/skerry.io/v1/machines/oslo.a")
hub.do("reset", "oslo")
check("holds no place" in hub.refusal("machines", "unlock", hub.shows(1, "Locked", "holds no place")["fingerprint"]), "another disk without a record stays locked")
hub.kubectl("annotate", "--overwrite", "sites.skerry.io", "bergen", "skerry.io/backup-key=lost")
hub.sees("bergen", "Degraded", "has lost its recovery keys")
hub.kubectl(*remedy(hub.status("bergen")["message"], "kubectl"))
hub.sees("bergen", "Healthy")
done()
