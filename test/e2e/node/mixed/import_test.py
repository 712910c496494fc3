#!/usr/bin/env python3
"""`skerry vm import` fills claims in a restricted namespace, leaves nothing behind, and keeps the old disk when it fails."""
import gzip
import os
import pty
import random
import signal
import subprocess

from lib import SKERRY, Server, check, done, guests, own_mounts, require, sh, skip, temp_dir

if not os.path.exists("/dev/loop-control"):
    skip("this machine has no loop devices")
own_mounts()
server = Server("--enable-runtime", "vm", node=True)
server.wait_node()
guests.wait_for_class(server)
server.namespace("shop", {"pod-security.kubernetes.io/enforce": "restricted"})
SHOP = "/api/v1/namespaces/shop"
MIB = 1 << 20
os.chdir(temp_dir())


def start(*arguments, stderr=subprocess.STDOUT):
    return subprocess.Popen([SKERRY, "vm", "import", "--kubeconfig", server.kubeconfig, "-n", "shop", *arguments],
                            stdout=subprocess.PIPE, stderr=stderr, text=True)


def names(kind):
    return [item["metadata"]["name"] for item in server.must("GET", f"{SHOP}/{kind}")["items"]]


def expect(process, code, words, text):
    output = process.communicate(timeout=180)[0]
    print(output, end="")
    check(process.returncode == code and words in output, text)
    return output


def start_long_import():
    process = start("long.gz", "till", "--replace")
    check(any(line.startswith("Importing") for line in process.stdout), "a long import begins")
    return process


def start_reader(claim):
    """Starts a pod that has the claim, and returns a command prefix that runs a program in it."""
    server.must("POST", SHOP + "/pods", {"metadata": {"name": "reader"}, "spec": {
        "terminationGracePeriodSeconds": 0,
        "securityContext": {"runAsNonRoot": True, "runAsUser": 1000, "seccompProfile": {"type": "RuntimeDefault"}},
        "volumes": [{"name": "disk", "persistentVolumeClaim": {"claimName": claim}}],
        "containers": [{"name": "reader", "image": "skerry.local/busybox:1", "command": ["sleep", "9999"],
                        "securityContext": {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}},
                        "volumeMounts": [{"name": "disk", "mountPath": "/disk"}]}]}})
    server.until("the reader runs", lambda: server.must("GET", SHOP + "/pods/reader")["status"]["phase"] == "Running")
    return server.command("exec", "-n", "shop", "reader", "--")


def check_stored(claim, original, text, meanwhile=lambda: None):
    reader = start_reader(claim)
    with open("stored", "wb") as stored:
        subprocess.run([*reader, "cat", "/disk/disk.img"], stdout=stored, check=True)
    check(sh("qemu-img", "compare", original, "stored", check=False).returncode == 0, text)
    check(sh(*reader, "ls", "-A", "/disk").stdout == "disk.img\n", "the volume holds nothing else")
    meanwhile()
    server.must("DELETE", SHOP + "/pods/reader")


for seed, name in enumerate(("first.raw", "second.raw")):
    with open(name, "wb") as disk:
        disk.write(random.Random(seed).randbytes(3 * MIB) + bytes(4 * MIB))
        disk.seek(12 * MIB)
        disk.write(b"end" * 512)
        disk.truncate(16 * MIB)
sh("qemu-img", "convert", "-O", "vmdk", "second.raw", "./-old,server:1.vmdk")
with open("long.gz", "wb") as disk:
    disk.write(gzip.compress(b"data" * MIB) * 128)

print("a block device goes into a new claim, with a progress bar")
device = sh("losetup", "--find", "--show", "--read-only", "first.raw").stdout.strip()
try:
    terminal, its_end = pty.openpty()
    os.environ["TERM"] = "xterm"
    expect(start(device, "till", "--node", server.name, stderr=its_end), 0, "16.0 MiB into the claim shop/till on the node node-1 (3.0 MiB sent)",
           "only the data is sent")
finally:
    sh("losetup", "--detach", device)
check(b"#] 100% 16.0 MiB/16.0 MiB" in os.read(terminal, 65536), "a terminal shows the bar")
check(names("pods") == [], "the pod is gone")
check_stored("till", "first.raw", "the claim holds the disk",
             lambda: expect(start("second.raw", "till", "--replace"), 1, "the pod reader uses the claim till", "a claim that is in use is refused"))

print("failures keep the old disk")
expect(start("second.raw", "till"), 1, "Pass --replace", "a claim that has a disk is refused")
expect(start("long.gz", "till", "--replace"), 1, "the volume is full", "a full volume is named as the cause")
interrupted = start_long_import()
interrupted.send_signal(signal.SIGINT)
expect(interrupted, 1, "interrupted", "Ctrl-C ends the import")
check(names("pods") == [], "no failure leaves a pod")
killed = start_long_import()
killed.kill()
killed.wait()
require("the pod of a client that has vanished ends", lambda: server.must("GET", SHOP + "/pods/import-till")["status"]["phase"] == "Failed")
check_stored("till", "first.raw", "the old disk is unchanged")

print("a vmdk replaces it")
output = expect(start("--replace", "--", "-old,server:1.vmdk", "till"), 0, "runtimeClassName: vm", "the import succeeds, and says what to do next")
check("Importing 100%" in output and "\x1b" not in output, "a pipe gets plain lines")
check_stored("till", "second.raw", "the claim holds the converted disk")

print("what cannot work says why, and leaves nothing")
expect(start("first.raw", "new", "--size", "8Mi"), 1, "--size is too small", "a size below the disk's")
expect(start("first.raw", "new", "--size", "big"), 1, "is not a size", "a size that is none")
expect(start("first.raw", "new", "--node", "node-9"), 1, "there is no node node-9", "a missing node")
expect(start("first.raw", "new", "--storage-class", "fast"), 1, "there is no storage class fast", "a missing storage class")
expect(start("first.raw", "../new"), 1, "is not a valid claim name", "an invalid name")
server.patch("/api/v1/nodes/" + server.name, {"spec": {"unschedulable": True}})
expect(start("first.raw", "new", "--timeout", "5s"), 1, "Warning: FailedScheduling: 0/1 nodes", "a pod that cannot start")
check(names("pods") == [] and names("persistentvolumeclaims") == ["till"], "the new claim and its pod are gone")
done()
