#!/usr/bin/env python3
"""Simulated blank machines enroll at a real hub, and each connects as its site. Prints "name value unit"."""
import base64
import hashlib
import hmac
import importlib
import json
import os
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from e2e.ops.enrollment.machines import Office
from lib import check, done

# These have no type annotations.
simulated: Any = importlib.import_module("e2e.delivery.fleet.simulated")
x25519: Any = importlib.import_module("cryptography.hazmat.primitives.asymmetric.x25519")
aead: Any = importlib.import_module("cryptography.hazmat.primitives.ciphers.aead")
serialization: Any = importlib.import_module("cryptography.hazmat.primitives.serialization")

MACHINES = int(os.environ.get("MACHINES", "500"))


def enroll(number: int) -> Any:
    key = x25519.X25519PrivateKey.generate()
    public = key.public_key().public_bytes(serialization.Encoding.Raw, serialization.PublicFormat.Raw)
    site = simulated.Simulated(context, "")
    facts = {"key": base64.b64encode(public).decode(), "siteKeyHash": hashlib.sha256(site.key.encode()).hexdigest(),
             "serial": f"SN{number}", "token": hub.with_token[1]}

    def ask_for(purpose: str) -> bytes:
        sealed = base64.b64decode(hub.call("POST", "/enroll", facts, port=7443)[1][purpose])
        shared = key.exchange(x25519.X25519PublicKey.from_public_bytes(sealed[:32]))
        return bytes(aead.AESGCM(hmac.digest(sealed[:32] + public, shared, "sha256")).decrypt(sealed[32:44], sealed[44:], purpose.encode()))

    hub.call("GET", "/keys", port=7443)
    facts["proof"] = base64.b64encode(ask_for("challenge")).decode()
    site.name = json.loads(ask_for("assignment"))["site"]
    return site.connect().follow(hub.revision)


hub = Office({"machinesFile": "machines.csv"}, {"machines.csv": "site,serial,label:kind\n" + "".join(f"shop-{n},SN{n},shop\n" for n in range(MACHINES))})
hub.until("the Sites exist", lambda: hub.status()["sites"]["total"] == MACHINES)
context = simulated.trust(hub)
began = time.monotonic()
with ThreadPoolExecutor(MACHINES) as pool:
    sites = list(pool.map(enroll, range(MACHINES)))
hub.until("all are healthy", lambda: hub.status()["sites"]["healthy"] == MACHINES)
print(f"enrollment_time {time.monotonic() - began:.1f} s")
check([site.name for site in sites] == [f"shop-{n}" for n in range(MACHINES)], "each has its own site")
done()
