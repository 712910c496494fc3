#!/usr/bin/env python3
"""The key behind all recovery keys and backup passphrases survives a deletion, and is never replaced silently."""
from pathlib import Path

from lib import SKERRY, check, done, sh
from machines import Office, mac, remedy

SECRETS = "/api/v1/namespaces/kube-system/secrets"
KEY = SECRETS + "/skerry-backup-key"
hub = Office({"sites": {"oslo": {"machines": [{"name": "a", "mac": mac(1)}]}}})
saved, passphrase = hub.must("GET", KEY)["data"], hub.do("machines", "passphrase", "oslo")

hub.must("DELETE", KEY)
check(hub.do("machines", "passphrase", "oslo") == passphrase, "a finalizer keeps the deleted Secret")
secret = hub.must("GET", KEY)
secret["metadata"]["finalizers"] = []
hub.must("PUT", KEY, secret)
note = hub.notes("skerry-backup-key is lost")
check(hub.admin("GET", KEY)[0] == 404, "the hub creates no other key")
SETTINGS = Path(hub.plug_in(1, *hub.with_token, "--upgrade-soak", "1s", node=True).data, "machine/settings.json")
hub.shows(1, "Approved", "skerry-backup-key is lost")

hub.must("POST", SECRETS, {"metadata": {"name": "skerry-backup-key"}, "data": saved})
hub.sees("oslo", "Healthy")
check(hub.do("machines", "passphrase", "oslo") == passphrase, "the restored Secret gives the same passphrase")
hub.until("the note ends", lambda: note not in hub.status().get("notes", []))
check(hub.must("GET", KEY)["metadata"]["finalizers"], "and the Secret is protected again")

hub.must("PUT", KEY, {"metadata": {"name": "skerry-backup-key"}, "stringData": {"key": "another"}})
check("has changed" in hub.refusal("machines", "recovery-key", "0" * 32), "a changed key gives no wrong recovery key")
sh(SKERRY, "kubectl", "--kubeconfig", hub.kubeconfig, *remedy(note, "kubectl"))
hub.until("a user can accept it", lambda: not hub.refusal("machines", "passphrase", "bergen"))
hub.sees("oslo", "Degraded", "Give it new passphrases")
for words in (("passphrase", "oslo"), ("recovery-key", hub.shows(1, "Ready")["fingerprint"])):
    check("the hub has lost" in hub.refusal("machines", *words), f"a machine of the old key gets no wrong {words[0]}")
hub.kubectl(*remedy(hub.status("oslo")["message"], "kubectl"))
lost = hub.until("the site is still Degraded, because it uses the lost passphrase", lambda: "annotate sites" in (message := hub.status("oslo").get("message", "")) and message)
check("the hub has lost" in hub.refusal("machines", "passphrase", "oslo"), "and gets no wrong passphrase")
hub.set_secret("oslo.skerry-settings", {"s3-passphrase": "its own", "snapshot-passphrase": "its own"})
hub.until("it takes new passphrases", lambda: "its own" in SETTINGS.read_text())
hub.kubectl(*remedy(lost, "kubectl"))
hub.sees("oslo", "Healthy")
check(hub.do("machines", "passphrase", "oslo") != passphrase, "passphrases then come from the new key")
done()
