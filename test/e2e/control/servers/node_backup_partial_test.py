#!/usr/bin/env python3
"""The only backup of a dead node has a damaged image and a damaged volume, and the other volume is restored."""
import os
import re
from pathlib import Path

from lib import Lan, check, done, own_mounts
from lib.replacing import CLAIM, ledger, run_in, start_pod, wipe, write_replicated_volume

own_mounts()
lan = Lan()
server = lan.machine("server").run("server", node=True)
till = lan.agent(server, "--node-label", "role=db", name="till")
lan.until("both nodes are ready", lambda: server.is_ready(server) and server.is_ready(till))
code = server.skerry("replace", "enable", "server", "till", "--every", "200ms").stdout.strip()
chunks = Path(server.data, "agent/estate/kept/till/chunks")


def largest_chunk(part):
    return max((chunks / name for name in re.findall(".{22}", part["chunks"])), key=os.path.getsize)


def volumes():
    """In the order in which they are restored."""
    return [part for _, part in sorted(ledger(till)["parts"].items()) if "claim" in part]


def are_copied():
    try:
        return len(volumes()) == 2 and all(largest_chunk(part).stat().st_size > 300000 for part in volumes())
    except FileNotFoundError:  # The peer prunes a generation before the ledger names the next.
        return False


def replace(*flags):
    till.lose_power()
    Path(till.log).write_text("")
    till.run("agent", "--server", server.url, "--replace", "till", "--replace-code", code, *flags, wait=False)


def remedy():
    return lan.until("the replacement waits, and names a remedy", lambda: re.findall("`(--replace-from [^`]+)`", till.tail()))[0].split()


write_replicated_volume(server, till)
server.must("POST", CLAIM.removesuffix("/data"), {"metadata": {"name": "logs"}, "spec": server.must("GET", CLAIM)["spec"] | {"volumeName": ""}})
start_pod(server, "logger", "true", {"role": "db"}, claim="logs")
PODS = {"data": "db", "logs": "logger"}
for claim, pod in PODS.items():
    lan.until(f"{pod} writes", lambda claim=claim, pod=pod: run_in(till, pod, f"head -c 300000 /dev/urandom >/{claim}/large; sync; echo ok"))
lan.until("both volumes are copied", are_copied)
till.lose_power()
intact, damaged = volumes()
layers = [part for key, part in ledger(till)["parts"].items() if key.startswith("layer/")]
wipe(till)

largest_chunk(damaged).write_bytes(b"rotten")
for _ in range(2):
    replace()
    remedy()
storage = Path(till.data, "storage")
check(list(storage.glob("pvc-*")) and not list(storage.glob("*before-swap*")), "a second attempt makes no second copy of the intact volume")

wipe(till)
for layer in layers:
    largest_chunk(layer).write_bytes(b"rotten")
replace()
replace(*remedy())
claim, lost = (next(name for name in PODS if name in str(part["claim"])) for part in (intact, damaged))
lan.until("the intact volume is restored", lambda: run_in(till, PODS[claim], f"wc -c </{claim}/large") == "300000")
check("an image is not restored" in till.tail(1 << 20) and f"{lost} is not restored" in till.tail(1 << 20), "the log names what is left out")
lan.until("the other claim says that its data is missing",
          lambda: "DataUnavailable" in str(server.must("GET", CLAIM.replace("/data", "/" + lost))["status"]))
done()
