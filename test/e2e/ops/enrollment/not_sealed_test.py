#!/usr/bin/env python3
"""A machine with a TPM reports each way in which its Secrets can reach its disk."""
import atexit
import base64
import json
import os
import shutil
from pathlib import Path

from e2e.delivery.fleet.health import cause
from lib import check, done, sh
from machines import Office, mac, remedy
from swtpm import Tpm

KEYS = json.dumps({"apiVersion": "apiserver.config.k8s.io/v1", "kind": "EncryptionConfiguration", "resources": [
    {"resources": ["secrets"], "providers": [{"aescbc": {"keys": [{"name": "a", "secret": base64.b64encode(bytes(32)).decode()}]}}]}]})
tpm = Tpm()
hub = Office({"sites": {site: {"machines": [{"name": "a", "mac": mac(number)}]} for number, site in ((1, "oslo"), (2, "bergen"))}})


def restart(machine, last_argument):
    machine.stop()
    machine.argv[-1] = str(last_argument)
    machine.start(wait=False)


print("the TPM is switched on after the enrollment")
oslo = hub.plug_in(1, *hub.with_token, "--tpm", tpm.socket + "-missing", node=True)
hub.shows(1, "Ready")
restart(oslo, tpm.socket)
hub.sees("oslo", "Degraded", "when it enrolled")
oslo.kubectl(*remedy(cause(hub.status("oslo"), "NotSealed")["message"], "kubectl"))
hub.sees("oslo", "Healthy")

print("the TPM fails at first")
bergen = hub.blank(2, *hub.with_token, node=True)
device, in_memory, on_disk = (Path(bergen.dir, name) for name in ("tpm", "run/keys.json", "disk/keys.json"))
sh("mount", "--mkdir", "-t", "tmpfs", "tmpfs", str(in_memory.parent))
sh("mkfs.ext4", "-q", bergen.dir + "/disk.raw", "4M")
sh("mount", "--mkdir", "-o", "loop", bergen.dir + "/disk.raw", str(on_disk.parent))
atexit.register(sh, "umount", "-l", str(in_memory.parent), str(on_disk.parent))
atexit.register(bergen.lose_power)
in_memory.write_text(KEYS)
device.touch()
bergen.argv += ["--tpm", str(device), "--encryption-provider-config", str(in_memory)]
bergen.start(wait=False)
hub.until("it retries", lambda: f"cannot use {device}" in bergen.tail(10**6))
os.replace(tpm.socket, device)
check(hub.shows(2, "Ready").get("sealed"), "and is sealed")

print("its own encryption keys are incomplete at a start")
in_memory.write_text("{")
restart(bergen, in_memory)
hub.until("the server waits", lambda: "does not serve" in bergen.tail(10**6) and os.path.exists(bergen.dir + "/run/ready"))
in_memory.write_text(KEYS)
hub.until("it serves", lambda: "ok" in bergen.kubectl("get", "--raw", "/readyz"))
check('"exposed":false' in Path(bergen.data, "machine/disk-key.json").read_text(), "that exposes nothing")

print("they appear on a disk")
restart(bergen, on_disk)
hub.until("the server waits for them", lambda: str(on_disk) in bergen.tail(10**6))
on_disk.write_text(KEYS)
hub.sees("bergen", "Degraded", "keys of its Secrets are on a disk")
check(not hub.shows(2, "Ready").get("sealed"), "it is not called sealed")
bergen.stop()
shutil.rmtree(bergen.data + "/lock")
restart(bergen, in_memory)
hub.sees("bergen", "Healthy")
check(not hub.shows(2, "Ready").get("sealed"), "nor after they have moved, because deleted blocks may keep them")
check(os.path.isdir(bergen.data + "/lock"), "sealed files without their lock directory keep earlier releases out again")
done()
