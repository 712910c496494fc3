#!/usr/bin/env python3
"""The disks of virtual machines under faults: a first start that is interrupted, a volume that is too small or fills up,
two machines on one claim, a crash of QEMU, and a disk that changes while it is opened."""
import atexit
import os
import shutil
import signal
from pathlib import Path

from lib import Server, check, done, guests, own_mounts, poll, sh, temp_dir
from lib.guests import PODS

MIB = 2**20

own_mounts()
cramped = temp_dir()
sh("mount", "-t", "tmpfs", "-o", "size=4m", "tmpfs", cramped)
atexit.register(sh, "umount", "--lazy", cramped)
server = Server("--enable-runtime", "vm", "--images-dir", guests.image_dir(), node=True)
guests.wait_for_class(server)


def on_claim(name, claim, **fields):
    return guests.mount(guests.pod(name, **fields), "/disk", "boot", persistentVolumeClaim={"claimName": claim})


def create_claim(name, size):
    server.must("POST", "/api/v1/namespaces/default/persistentvolumeclaims", {"metadata": {"name": name}, "spec": {
        "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": size}}}})


def start_once(pod):
    pod["spec"]["restartPolicy"] = "Never"
    server.must("POST", PODS, pod)


def check_fails(name, cause, text):
    def warnings():
        events = server.must("GET", f"/api/v1/namespaces/default/events?fieldSelector=involvedObject.name={name}")["items"]
        return " | ".join(event["message"] for event in events if event["type"] == "Warning")
    check(poll(lambda: cause in warnings()), f"{text}: {warnings()}")
    server.must("DELETE", f"{PODS}/{name}")


create_claim("small", "16Mi")
start_once(on_claim("too-large", "small"))
check_fails("too-large", "has 32 MiB, but the volume has only 16 MiB", "an image is not copied into a claim that is too small")

# ---- One start leaves half a copy behind. The next one copies the image, and then fails before QEMU runs.
create_claim("till", "128Mi")
typo = guests.mount(on_claim("typo", "till"), "/cloud-init", "seed", emptyDir={})
typo["spec"]["initContainers"] = [{"name": "cut", "image": "skerry.local/busybox:1", "volumeMounts": [{"name": "boot", "mountPath": "/disk"}],
                                   "command": ["dd", "if=/dev/zero", "of=/disk/.disk.img.new", "bs=1M", "count=60"]}]
start_once(typo)
check_fails("typo", "none of the keys", "an event says why the launcher gave up")

# The size of this disk is that of a physical one, which need not be a multiple of 4096.
with open(cramped + "/disk.raw", "wb") as file:
    file.truncate(64 * MIB + 512)
server.must("POST", PODS, guests.mount(on_claim("till", "till"), "/disks/more", "more", hostPath={"path": cramped}))
address = guests.wait_ready(server, "till")
size = int(guests.run(address, "blockdev --getsize64 /dev/vda")) / MIB
check(90 < size < 128, f"after those starts, the boot disk still grows with its claim of 128 MiB: {size:.0f} MiB")
check(guests.run(address, "blockdev --getsize64 /dev/vdb") == str(64 * MIB + 512), "a raw disk can have any number of sectors")
check(guests.run(address, "cut -c4 /sys/class/net/eth0/device/features") == "1", "the network card tells the guest its MTU")

start_once(on_claim("second", "till"))
check_fails("second", "another machine or an import is using it", "a second machine does not get the same disk")

check(guests.run(address, "dd if=/dev/zero of=/dev/vdb bs=1M count=8 conv=fsync 2>/dev/null || echo failed") == "failed",
      "when a volume is full, the guest runs on and its writes fail")
check(poll(lambda: "I/O errors from a disk: No space left" in server.kubectl("logs", "till")), "the pod's log has the cause")

guests.run(address, "echo receipt >/disk/kept; sync /disk/kept /disk")
os.kill(guests.qemu_pid(server, "till"), signal.SIGKILL)
check(guests.wait_for_boot(address, 2) and guests.run(address, "cat /disk/kept") == "receipt", "what it synced survives kill -9 of QEMU")
server.must("DELETE", PODS + "/till")

# ---- The launcher reads user-data after it has checked the disks, so a FIFO holds it while the test changes one.
shared, seed, other = Path(temp_dir()), Path(temp_dir()), Path(temp_dir())
shutil.copy(guests.disk(), shared / "disk.img")
sh("qemu-img", "create", "-f", "qcow2", "-o", f"data_file={shared}/data", str(other / "disk.img"), "32M")
sh("qemu-img", "amend", "-o", "data_file=/disk/data", str(other / "disk.img"))
shared.chmod(0o755)
(shared / "data").chmod(0o666)
os.mkfifo(seed / "user-data")
changed = guests.mount(guests.pod("changed", "none"), "/disk", "boot", hostPath={"path": str(shared)})
start_once(guests.mount(changed, "/cloud-init", "seed", hostPath={"path": str(seed)}))
with open(seed / "user-data", "w"):
    (shared / "disk.img").write_bytes((other / "disk.img").read_bytes())
check_fails("changed", "external data file", "a disk that names a data file only after the launcher's check does not run")
done()
