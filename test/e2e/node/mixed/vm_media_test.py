#!/usr/bin/env python3
"""A virtual machine that boots from a raw block device, with an ISO image as a CD."""
import atexit
from pathlib import Path

from lib import Server, check, done, guests, sh, skip, temp_dir
from lib.guests import PODS
from lib.kernel import has_loop_devices

if not has_loop_devices():
    skip("this machine has no loop devices")
raw = temp_dir() + "/boot.raw"
sh("qemu-img", "convert", "-O", "raw", str(guests.disk()), raw)
device = sh("losetup", "--find", "--show", raw).stdout.strip()
atexit.register(sh, "losetup", "--detach", device, check=False)
drivers = Path(temp_dir())
(drivers / "drivers.iso").write_bytes(b"on the CD".ljust(32768, b"\0") + b"\1CD001\1".ljust(1 << 20, b"\0"))

server = Server("--enable-runtime", "vm", node=True)
guests.wait_for_class(server)
volume = {"accessModes": ["ReadWriteOnce"], "storageClassName": "", "volumeMode": "Block"}
on_node = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": [server.name]}]}
server.must("POST", "/api/v1/persistentvolumes", {"metadata": {"name": "boot"}, "spec": volume | {
    "capacity": {"storage": "32Mi"}, "local": {"path": device}, "nodeAffinity": {"required": {"nodeSelectorTerms": [on_node]}}}})
server.must("POST", "/api/v1/namespaces/default/persistentvolumeclaims", {"metadata": {"name": "boot"}, "spec": volume | {
    "volumeName": "boot", "resources": {"requests": {"storage": "32Mi"}}}})
machine = guests.pod("till", "none", volumeDevices=[{"name": "boot", "devicePath": "/disk"}])
guests.mount(machine, "/disks/drivers", "drivers", hostPath={"path": str(drivers)})
machine["spec"]["volumes"].append({"name": "boot", "persistentVolumeClaim": {"claimName": "boot"}})
server.must("POST", PODS, machine)

address = guests.wait_ready(server, "till")
check(guests.run(address, "head -c 9 /dev/sr0") == "on the CD", "an ISO image is a CD")
second = machine | {"metadata": machine["metadata"] | {"name": "second"}, "spec": machine["spec"] | {"restartPolicy": "Never"}}
server.must("POST", PODS, second)
server.until("a second machine does not get the device", lambda: "another machine" in str(server.must("GET", "/api/v1/events")))
server.must("DELETE", PODS + "/second")
guests.run(address, "echo receipt >/disk/kept")
server.must("DELETE", PODS + "/till")
server.until("the machine is deleted", lambda: server.admin("GET", PODS + "/till")[0] == 404)
check(sh("mtype", "-i", device + "@@1M", "::kept", check=False).stdout == "receipt\n", "what the guest wrote is on the device")
done()
