#!/usr/bin/env python3
"""The disks of virtual machines: a boot claim that is filled from the image and keeps its data, further disks, and a raw
file in a directory of the node. Names with QEMU's option syntax are only names."""
import time

from lib import Server, check, done, guests, sh, temp_dir
from lib.guests import PODS

archives = temp_dir()
guests.write_container_disk(archives + "/odd.tar", "skerry.local/odd:1", {"a,readonly=on,b c:d.qcow2": guests.disk().read_bytes()})
server = Server("--enable-runtime", "vm", "--images-dir", archives, node=True)
guests.wait_for_class(server)

# ---- A StatefulSet with two empty claims.
machine = guests.pod("till", "skerry.local/odd:1")
till = guests.stateful_set(machine, {"boot": "/disk", "sales": "/disks/sales"})
guests.mount(till["spec"]["template"], "/disks/a,serial=b", "scratch", emptyDir={"sizeLimit": "64Mi"})
server.must("POST", guests.STATEFUL_SETS, till)
address = guests.wait_ready(server, "till-0")
check(guests.run(address, "cat /sys/block/vdb/serial") == "sales", "the second disk's serial number is its name")
check(guests.run(address, "cat /sys/block/vdc/serial") == "aserialb", "a name with a comma sets no option")
size_mb = int(guests.run(address, "blockdev --getsize64 /dev/vdb")) / 2**20
check(64 < size_mb <= 128, f"it fits its claim of 128 MiB: {size_mb:.0f} MiB")
check(guests.run(address, "cmp -n 1048576 /dev/vdb /dev/zero && echo blank") == "blank", "it is blank")
guests.run(address, "echo receipt >/disk/kept; echo total | dd of=/dev/vdb conv=fsync")
mac = guests.run(address, "cat /sys/class/net/eth0/address")

first, began = server.must("DELETE", PODS + "/till-0")["metadata"]["uid"], time.monotonic()
server.until("the deleted pod is replaced", lambda: server.admin("GET", PODS + "/till-0")[1]["metadata"].get("uid", first) != first)
check(time.monotonic() - began < 100, f"it did not wait for its grace period of 120 s: {time.monotonic() - began:.1f} s")
address = guests.wait_ready(server, "till-0")
check(guests.run(address, "cat /disk/shutdowns") == "clean", "the guest had shut down cleanly")
check(guests.run(address, "cat /disk/kept; wc -l </disk/boots") == "receipt\n2", "the boot claim was not filled again, and has its data")
check(guests.run(address, "head -c 5 /dev/vdb") == "total", "the second disk has its data")
check(guests.run(address, "cat /sys/class/net/eth0/address") == mac, "the guest has the same MAC address")

# ---- The guest owns every byte of a raw disk. A qcow2 header that it writes there must not change how the disk is opened.
header = temp_dir() + "/header.qcow2"
sh("qemu-img", "create", "-f", "qcow2", header, "1G")
with open(header, "rb") as file:
    escaped = "".join(f"\\{byte:03o}" for byte in file.read(512))
guests.run(address, f"printf '{escaped}' | dd of=/dev/vdb conv=fsync")
first = server.must("DELETE", PODS + "/till-0")["metadata"]["uid"]
server.until("the pod is replaced again", lambda: server.admin("GET", PODS + "/till-0")[1]["metadata"].get("uid", first) != first)

# ---- An old machine: no image, and a raw file on the node. It boots beside the other to save time.
directory = temp_dir()
raw = directory + "/old,snapshot=on.img"
sh("qemu-img", "convert", "-O", "raw", str(guests.disk()), raw)
old = guests.pod("old", "none", {"machine": "pc", "disk-bus": "ide", "nic": "rtl8139"})
server.must("POST", PODS, guests.mount(old, "/disk", "boot", hostPath={"path": directory}))

address = guests.wait_ready(server, "till-0")
check(guests.run(address, "head -c 3 /dev/vdb; blockdev --getsize64 /dev/vdb") == f"QFI{int(size_mb * 2**20)}",
      "a disk to which the guest wrote a qcow2 header keeps its contents and its size")
server.must("DELETE", guests.STATEFUL_SETS + "/till")

address = guests.wait_ready(server, "old")
hardware = guests.run(address, "readlink /sys/class/net/eth0/device/driver; cat /sys/class/scsi_host/*/proc_name /sys/class/dmi/id/product_name")
check(all(part in hardware for part in ("8139cp", "ata_piix", "i440FX")), "the old machine has the hardware of its annotations")
guests.run(address, "echo receipt >/disk/kept")
server.must("DELETE", PODS + "/old")
server.until("it is deleted", lambda: server.admin("GET", PODS + "/old")[0] == 404)
check(sh("mtype", "-i", raw + "@@1M", "::kept", check=False).stdout == "receipt\n", "what it wrote is in the node's file")
done()
