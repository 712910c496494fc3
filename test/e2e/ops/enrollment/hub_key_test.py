#!/usr/bin/env python3
"""The key behind all recovery keys and backup passphrases survives a deletion, and is never replaced silently."""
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
hub.plug_in(1, *hub.with_token)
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
for words in (("passphrase", "oslo"), ("recovery-key", hub.shows(1, "Enrolled")["fingerprint"])):
    check("the hub has lost" in hub.refusal("machines", *words), f"a machine of the old key gets no wrong {words[0]}")
sh(SKERRY, "kubectl", "--kubeconfig", hub.kubeconfig, *remedy(hub.status("oslo")["message"], "kubectl"))
hub.sees("oslo", "Healthy")
check(hub.do("machines", "passphrase", "oslo") != passphrase, "passphrases then come from the new key")
done()
