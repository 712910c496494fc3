#!/usr/bin/env python3
"""Virtual machines that must not start. Each pod has an event or a termination message that names the cause."""
import os
import shutil
from pathlib import Path

from lib import Server, check, done, guests, own_mounts, poll, sh, temp_dir
from lib.guests import PODS

# The node has no usable KVM, whatever this machine has.
own_mounts()
if os.path.exists("/dev/kvm"):
    sh("mount", "--bind", "/dev/null", "/dev/kvm")

# It stands for any file of the node. It is a bootable disk, so a machine that opened it would run and change it.
node_file = Path(temp_dir()) / "private.img"
sh("qemu-img", "convert", "-O", "raw", str(guests.disk()), str(node_file))
node_file.chmod(0o600)
untouched = node_file.stat()


def qcow2(*options):
    path = Path(temp_dir()) / "disk.img"
    sh("qemu-img", "create", "-f", "qcow2", *options, str(path), "32M")
    return path


backed = qcow2("-b", str(node_file), "-F", "raw")
external = qcow2("-o", f"data_file={temp_dir()}/data.raw")
archives = guests.image_dir()
for name, files in {
    "backed": {"disk.qcow2": backed.read_bytes()},
    "external": {"disk.qcow2": external.read_bytes()},
    "vmdk": {"disk.img": f'# Disk DescriptorFile\nversion=1\nRW 65536 FLAT "{node_file}" 0\n'.encode().ljust(1024)},
    "two": {"a.img": bytes(1024), "b.img": bytes(1024)},
}.items():
    guests.write_container_disk(f"{archives}/{name}.tar", f"skerry.local/{name}:1", files)
server = Server("--enable-runtime", "vm", "--images-dir", archives, node=True)
guests.wait_for_class(server)


def machine(name, image=guests.IMAGE, options=None, spec=None, **container):
    pod = guests.pod(name, image, options, **{"resources": {"requests": {"memory": "64Mi"}}, **container})
    pod["spec"] |= spec or {}
    return pod


def with_directory(name, directory, path="/disk", image="none"):
    return guests.mount(machine(name, image), path, "disk", hostPath={"path": str(directory)})


def warnings(name):
    events = server.must("GET", f"/api/v1/namespaces/default/events?fieldSelector=involvedObject.name={name}")["items"]
    return " | ".join(event["message"] for event in events if event["type"] == "Warning")


def causes(name):
    """The pod's warnings, and the termination message of a launcher that has given up."""
    statuses = server.must("GET", f"{PODS}/{name}")["status"].get("containerStatuses", [])
    return warnings(name) + "".join(status["state"].get("terminated", {}).get("message", "") for status in statuses)


def does_not_start(pod, cause, told_by=causes):
    name = pod["metadata"]["name"]
    pod["spec"]["restartPolicy"] = "Never"
    server.must("POST", PODS, pod)
    poll(lambda: cause in told_by(name), 30)
    runs = any(program.startswith("qemu") for program in guests.processes(server, name))
    check(cause in told_by(name) and not runs, f"{name} does not start, and says why: {told_by(name)}")
    server.must("DELETE", f"{PODS}/{name}?gracePeriodSeconds=0")


# ---- Fields that a machine cannot have.
run_true = {"exec": {"command": ["true"]}}
does_not_start(machine("command", command=["sh"]), "a command")
does_not_start(machine("args", args=["-monitor", "stdio"]), "or args")
does_not_start(machine("exec-probe", readinessProbe=run_true), "exec probes")
does_not_start(machine("exec-hook", lifecycle={"postStart": run_true}), "exec hooks")
does_not_start(machine("host-network", spec={"hostNetwork": True}), "hostNetwork")
does_not_start(machine("host-pid", spec={"hostPID": True}), "hostPID")
does_not_start(machine("privileged", securityContext={"privileged": True}), "unprivileged")
does_not_start(machine("capability", securityContext={"capabilities": {"add": ["SYS_ADMIN"]}}), "capabilities")
does_not_start(machine("root", securityContext={"runAsUser": 0}), "runAsUser")
does_not_start(guests.mount(machine("other-mount"), "/usr/bin", "files", emptyDir={}), "/usr/bin")
does_not_start(guests.mount(machine("mount-through-disks"), "/disks/../usr", "files", emptyDir={}), '"/usr"')

# ---- QEMU's option syntax. vm_disks_test.py has it in the names of files and disks, where it is allowed.
for option, value in {"accelerator": "emulation", "disk-bus": "virtio", "nic": "e1000", "firmware": "bios", "machine": "q35",
                      "mac": "52:54:00:aa:bb:01"}.items():
    does_not_start(machine("comma-in-" + option, options={option: f"{value},romfile={node_file}"}), "vm.skerry.io/" + option)
code, answer = server.admin("POST", PODS, guests.mount(machine("comma-in-volume-name"), "/disks/a", "a,drive=b", emptyDir={}))
check(code == 422 and "volumes[0].name" in answer["message"], "the server refuses a comma in a volume's name")

# ---- KVM is the default, and emulation is never chosen in its place.
needs_kvm = machine("needs-kvm", spec={"nodeName": server.name})
needs_kvm["metadata"]["annotations"] = {}
does_not_start(needs_kvm, "KVM is not available", warnings)
needs_kvm = machine("waits-for-kvm")
needs_kvm["metadata"]["annotations"] = {}
server.must("POST", PODS, needs_kvm)
check(poll(lambda: "had no KVM" in warnings("waits-for-kvm"), 30), "the scheduler passes over a node without KVM: " + warnings("waits-for-kvm"))

# ---- Disks that name files of the node.
does_not_start(machine("backing-file", "skerry.local/backed:1"), "backing file")
does_not_start(machine("data-file", "skerry.local/external:1"), "data file")
does_not_start(machine("vmdk-extent", "skerry.local/vmdk:1"), "vmdk")
does_not_start(with_directory("backing-file-in-volume", backed.parent), "backing file")
does_not_start(with_directory("data-file-in-second-disk", external.parent, "/disks/more", guests.IMAGE), "data file")
does_not_start(with_directory("backing-file-to-copy", temp_dir(), image="skerry.local/backed:1"), "backing file")
for name, path, image in ("link", "/disk", "none"), ("link-to-fill", "/disk", guests.IMAGE), ("link-in-second-disk", "/disks/more", guests.IMAGE):
    directory = Path(temp_dir())
    (directory / "disk.img").symlink_to(node_file)
    does_not_start(with_directory(name, directory, path, image), "disk.img")
now = node_file.stat()
check((now.st_mtime_ns, now.st_ctime_ns) == (untouched.st_mtime_ns, untouched.st_ctime_ns), "the node's file is unchanged")

# ---- No disk, or no single one.
does_not_start(machine("container-image", "skerry.local/busybox:1"), "/disk")
does_not_start(machine("two-disks", "skerry.local/two:1"), "several disk files")
does_not_start(with_directory("empty-volume", temp_dir()), "it is empty")
directory = temp_dir()
for name in "a.img", "b.img":
    shutil.copy(guests.disk(), f"{directory}/{name}")
does_not_start(with_directory("two-files", directory), "disk.img")
done()
