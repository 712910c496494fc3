#!/usr/bin/env python3
"""A TPM's endorsement key approves a machine without a token. swtpm is the TPM, and its local CA the manufacturer."""
import json
from pathlib import Path

from lib import check, done, sh
from machines import Office, mac
from swtpm import Tpm

ours, foreign = Tpm(), Tpm()
hub = Office({"sites": {"oslo": {"machines": [{"name": "a", "tpm": ours.key}]}, "bergen": {"machines": [{"name": "a", "mac": mac(2)}]},
                        "alta": {"machines": [{"name": "a", "mac": mac(5)}]}}},
             flags=("--hub-tpm-ca-file", ours.authority))
hub.plug_in(1, "--tpm", ours.socket)
other = hub.plug_in(2, "--tpm", foreign.socket)
hub.plug_in(3, "--tpm", "/dev/null")
hub.sees("oslo", "Healthy")
check(hub.must("GET", "/apis/skerry.io/v1/machines/oslo.a")["spec"]["tpmCertified"], "the manufacturer's certificate is verified")
row = hub.shows(2, "Pending", "enrollment token")
check(row["tpm"] == foreign.key and "tpmCertified" not in row, "another manufacturer's is not, and having a TPM proves no MAC address")
hub.shows(3, "Pending", "TPM cannot be used")

other.stop()
hub.do("machines", "approve", row["fingerprint"])
clone = hub.blank(4)
sh("cp", "-aT", other.data, clone.data)
clone.start(wait=False)
check(hub.shows(4, "Pending")["fingerprint"] != row["fingerprint"] and '"sealed":true' in Path(other.data, "machine/key.json").read_text(),
      "a copy of its disk does not have the approved key")
other.start(wait=False)
hub.sees("bergen", "Healthy")

assigned = hub.plug_in(5, *hub.with_token)
hub.sees("alta", "Healthy")
key_file = Path(assigned.data, "machine/key.json")
hub.until("a machine that has enrolled deletes its key", lambda: not key_file.exists())
assigned.stop()
key_file.write_text(json.dumps({"key": "c2VhbGVk", "sealed": True, "serial": row.get("serial", "")}))
assigned.argv += ["--tpm", "/dev/null"]
assigned.start()
check("continuing with the stored assignment" in Path(assigned.log).read_text(), "one that has not got so far starts although its TPM does not answer")
done()
