#!/usr/bin/env python3
"""Pods run, and killall and uninstall clean up, wherever the data directory is: behind links, on overlayfs, on odd disks."""
import atexit
import os
import pathlib
import shutil

import pods
from custom_images import Entry, write_image
from lib import SKERRY, Net, Server, check, done, own_mounts, poll, sh, temp_dir

own_mounts()
Net()
TOP = temp_dir()
sh("mount", "-t", "tmpfs", "top", TOP)
atexit.register(sh, "umount", "--lazy", TOP)

IMAGE = "test.example/layered:1"
os.mkdir(TOP + "/images")
write_image(TOP + "/images/layered.tar", IMAGE, {"Volumes": {"/app/cache": {}}},
            [Entry("app"), Entry("app/kept", b""), Entry("app/deleted", b""), Entry("app/cache"), Entry("app/cache/old", b"")],
            [Entry("app/.wh.deleted", b""), Entry("app/cache/.wh..wh..opq", b""), Entry("app/cache/new", b"")])
SCRIPT = "cat /conf/colour /part; ls -A /app /app/cache /image/app; touch /scratch/x /claim/x && echo written; sleep 1000"
OUTPUT = "blue blue /app: cache kept /app/cache: new /image/app: cache kept written".split()
VOLUMES = [{"name": "conf", "configMap": {"name": "conf"}}, {"name": "scratch", "emptyDir": {}},
           {"name": "image", "image": {"reference": IMAGE}}, {"name": "claim", "persistentVolumeClaim": {"claimName": "claim"}}]
MOUNTS = [{"name": v["name"], "mountPath": "/" + v["name"]} for v in VOLUMES] + [{"name": "conf", "mountPath": "/part", "subPath": "colour"}]


def directories(*paths):
    for path in paths:
        os.makedirs(path)


def mounts_below(path):
    points = [line.split()[4] for line in pathlib.Path("/proc/self/mountinfo").read_text().splitlines()]
    return [point for point in points if point.startswith(path + "/")]


def link(path, target):
    os.makedirs(target, exist_ok=True)
    os.makedirs(os.path.dirname(path), exist_ok=True)
    os.symlink(target, path)


def linked_directories(base):
    for name in ("data", "run", "log"):
        link(f"{base}/{name}", f"{base}/disk:1,a/{name}")


def moved_subdirectories(base):
    for name in ("server", "images", "sandboxes", "agent/pods"):
        link(f"{base}/data/{name}", f"{base}/disk/{name}")
    link(base + "/data/storage", base + "/claims")
    directories(base + "/data/containers")
    sh("mount", "-t", "tmpfs", "disk", base + "/data/containers")


def overlay_with_noexec(base):
    directories(base + "/lower", base + "/upper", base + "/work", base + "/data")
    sh("mount", "-t", "overlay", "-o", f"noexec,nosuid,nodev,lowerdir={base}/lower,upperdir={base}/upper,workdir={base}/work",
       "overlay", base + "/data")


def noexec_disk(base):
    for name in ("/data", "/run"):
        directories(base + name)
        sh("mount", "-t", "tmpfs", "-o", "noexec,nosuid,nodev", "disk", base + name)


def disk_without_file_types(base):
    directories(base + "/data")
    sh("mkfs.ext4", "-q", "-O", "^filetype,^has_journal", base + "/disk.img", "2G")
    sh("mount", "-o", "loop", base + "/disk.img", base + "/data")


def try_layout(prepare, copies):
    name = prepare.__name__.replace("_", " ")
    base = f"{TOP}/{prepare.__name__}"
    prepare(base)
    own = mounts_below(base)
    s = Server("--images-dir", TOP + "/images", node=True, net=False, data=base)
    s.wait_node()
    s.account_token()
    s.must("POST", "/api/v1/namespaces/default/configmaps", {"metadata": {"name": "conf"}, "data": {"colour": "blue\n"}})
    s.must("POST", "/api/v1/namespaces/default/persistentvolumeclaims", {"metadata": {"name": "claim"}, "spec": {
        "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "16Mi"}}}})
    for pod in ("deleted", "killed"):
        pods.make(s, pod, pods.shell(SCRIPT, image=IMAGE, volumeMounts=MOUNTS), volumes=VOLUMES)
    for pod in ("deleted", "killed"):
        s.until(f"{name}: a pod runs", lambda pod=pod: "written" in pods.log(s, pod))
    output = pods.log(s, "killed").split()
    check(output == OUTPUT, f"{name}: it sees its volumes, and no file that its image has deleted: {output}")
    check(("the image is copied" in s.tail(1 << 20)) == copies, f"{name}: the image is {'copied' if copies else 'mounted'}")
    uid = s.must("DELETE", "/api/v1/namespaces/default/pods/deleted")["metadata"]["uid"]
    s.until(f"{name}: a deleted pod leaves nothing", lambda: not os.path.exists(f"{base}/data/agent/pods/{uid}"))

    s.stop()
    flags = [*s.own, "--config", base + "/config.yaml", "--log-dir", base + "/log", "--write-kubeconfig", s.kubeconfig]
    killall = sh(SKERRY, "killall", *flags, check=False)
    check(killall.returncode == 0 and poll(lambda: mounts_below(base) == own, 5),
          f"{name}: killall unmounts what Skerry mounted, and only that {killall.stderr}")
    uninstall = sh(SKERRY, "uninstall", *flags, check=False)
    left = sh("find", "-L", base + "/data", base + "/log", "-name", "storage", "-prune", "-o", "-type", "f", "-print", check=False).stdout
    left += sh("find", base + "/disk", "-type", "f", check=False).stdout
    check(uninstall.returncode == 0 and not left, f"{name}: uninstall removes the data {uninstall.stderr}{left[:500]}")
    check(os.listdir(base + "/data/storage"), f"{name}: and keeps the persistent volume")
    s.close()
    for point in reversed(mounts_below(base)):
        sh("umount", "--lazy", point)
    shutil.rmtree(base, ignore_errors=True)


for below in ("", "/images"):
    data = f"{TOP}/unmounted{len(below)}/data"
    os.makedirs(os.path.dirname(data + below))
    os.symlink(TOP + "/absent", data + below)
    start = sh(SKERRY, "server", "--disable-agent", "--data-dir", data, "--run-dir", TOP + "/run", "--config", "/dev/null",
               "--write-kubeconfig", TOP + "/kubeconfig", check=False, timeout=60)
    check(start.returncode != 0 and f"{data}{below} is a symbolic link to {TOP}/absent" in start.stderr and "mount its disk" in start.stderr,
          "a link to a disk that is not mounted stops the start: " + start.stderr.strip())

for number, (file, found) in enumerate((("containers/shop/orders", "directory containers"), ("images/logo", "directory images"),
                                       ("sandboxes/a/b", "directory sandboxes"), ("history/2024.csv", "directory history"),
                                       ("server/cred/passwd", "k3s's data"))):
    data = f"{TOP}/shared{number}"
    (theirs := pathlib.Path(data, file)).parent.mkdir(parents=True)
    theirs.touch()
    flags = ["--data-dir", data, "--run-dir", TOP + "/run", "--log-dir", TOP + "/log", "--config", "/dev/null", "--write-kubeconfig", TOP + "/kubeconfig"]
    start = sh(SKERRY, "server", "--disable-agent", *flags, check=False, timeout=60)
    check(start.returncode != 0 and found in start.stderr, "another program's directory is refused: " + start.stderr.strip())
    check(found in sh(SKERRY, "snapshot", "restore", "latest", *flags, check=False).stderr, "also for a restore")
    sh(SKERRY, "killall", *flags)
    check(found in sh(SKERRY, "uninstall", *flags).stdout and theirs.exists(), "and killall and uninstall leave it alone")
(theirs := pathlib.Path(TOP, "mistyped/server/orders")).parent.mkdir(parents=True)
theirs.touch()
flags[1] = TOP + "/mistyped"
os.mkdir(TOP + "/mistyped/lock")
for other in "log/pods/theirs", "engine/netns/vpn":
    os.makedirs(f"{TOP}/{other}")
check("Skerry has not used it" in sh(SKERRY, "uninstall", *flags).stdout and theirs.exists(), "uninstall deletes nothing in a mistyped directory")
check(os.path.exists(TOP + "/log/pods/theirs"), "and no logs")
refused = sh(SKERRY, "killall", *flags, "--run-dir", TOP + "/engine", check=False)
check("another program's files" in refused.stderr and os.path.exists(TOP + "/engine/netns/vpn"), "killall refuses a mistyped run directory")
earlier = [pathlib.Path(TOP, "used/data", file) for file in ("server/audit.yaml", "server/shop/orders", "upgrade/notes")]
for file in earlier:
    file.parent.mkdir(parents=True, exist_ok=True)
    file.touch()
sh(SKERRY, "images", "list", "--data-dir", TOP + "/used/data", "--config", "/dev/null")
used = Server(net=False, data=TOP + "/used")
used.stop()
used.start()
used.stop()
directories(busy := TOP + "/used/data/server/gitops/busy")
sh("mount", "-t", "tmpfs", "busy", busy)
check(sh(SKERRY, "uninstall", *flags, *used.own, check=False).returncode != 0, "a mount makes the first uninstall fail")
sh("umount", busy)
said = sh(SKERRY, "uninstall", *flags, *used.own).stdout
left = [file for file in pathlib.Path(TOP, "used/data").rglob("*") if file.is_file()]
check(sorted(left) == earlier, f"uninstall keeps what was there before the first start, and nothing else: {left} {said}")
directories(TOP + "/ssd", TOP + "/linked/data/upgrade")
os.symlink(TOP + "/ssd", TOP + "/linked/data/agent")
(notes := pathlib.Path(TOP, "linked/data/upgrade/notes")).symlink_to(earlier[0])
(unmounted := notes.with_name("archive")).symlink_to(TOP + "/absent")
linked = Server(net=False, data=TOP + "/linked")
linked.stop()
pathlib.Path(TOP, "ssd/node-password").touch()  # as the node of a server writes it
for count in "once", "twice":
    sh(SKERRY, "uninstall", *flags, *linked.own)
    check(notes.exists() and unmounted.is_symlink(), f"earlier links stay if the agent's directory is kept, and uninstall runs {count}")
sh(SKERRY, "images", "list", "--data-dir", TOP + "/listed/data", "--config", "/dev/null")
listed = Server(net=False, data=TOP + "/listed")
check(listed.alive(), "the directories that `skerry images` has created are not another program's")
listed.close()

directories(TOP + "/usb disk", TOP + "/etc", TOP + "/etc-work")
sh("mount", "-t", "overlay", "-o", f"lowerdir=/etc,upperdir={TOP}/etc,workdir={TOP}/etc-work", "overlay", "/etc")
pathlib.Path("/etc/fstab").write_text(f"# disks\nLABEL=root / ext4 defaults 0 1\nLABEL=swap none swap sw 0 0\n"
                                      f"LABEL=other {TOP}/usb ext4 nofail 0 2\nLABEL=usb {TOP}/usb\\040disk/ ext4 nofail 0 2\n")
start = sh(SKERRY, "server", "--disable-agent", "--data-dir", TOP + "/usb disk/data", "--run-dir", TOP + "/run", "--config", "/dev/null",
           "--write-kubeconfig", TOP + "/kubeconfig", check=False, timeout=60)
check(start.returncode != 0 and f"is on {TOP}/usb disk, which /etc/fstab lists" in start.stderr and not os.listdir(TOP + "/usb disk"),
      "so does a disk of /etc/fstab that is not mounted: " + start.stderr.strip())
sh("mount", "-t", "tmpfs", "disk", TOP + "/usb disk")
on_disk = Server(net=False, data=TOP + "/usb disk")
check(on_disk.alive(), "the server starts once it is mounted")
on_disk.close()
sh("umount", "--lazy", "/etc")

try_layout(linked_directories, copies=False)
try_layout(moved_subdirectories, copies=False)
try_layout(overlay_with_noexec, copies=True)
try_layout(noexec_disk, copies=False)
try_layout(disk_without_file_types, copies=True)
done()
