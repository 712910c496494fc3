#!/usr/bin/env python3
"""A device behind a hostPath is unplugged, and returns under another number."""
import os
import stat
from pathlib import Path

from e2e.node.hosts.workloads import CORE, create, run, start, state
from lib import Server, check, done, sh, temp_dir

server = Server(node=True)
dev = Path(temp_dir())
link = dev / "radio"
(dev / "image").write_bytes(bytes(4096))


def plug(minor):
    os.mknod(dev / f"tty{minor}", stat.S_IFCHR | 0o666, os.makedev(1, minor))
    link.symlink_to(f"tty{minor}")
    sh("losetup", "-d", sh("losetup", "-f", "--show", str(dev / "image")).stdout.strip())  # mknod alone causes no event of the kernel.


def with_radio(kind, path=link):
    return {"script": "until [ -e /lost ]; do sleep 0.2; done; exit 1",
            "container": {"volumeMounts": [{"name": "radio", "mountPath": "/dev/radio"}, {"name": "settings", "mountPath": "/settings"}]},
            "volumes": [{"name": "radio", "hostPath": {"path": str(path), "type": kind}}, {"name": "settings", "configMap": {"name": "settings"}}]}


def minor_in(pod):
    return run(server, pod, "stat -c %T /dev/radio")


server.must("POST", CORE + "configmaps", {"metadata": {"name": "settings"}, "data": {"channel": "11"}})
create(server, "typed", **with_radio("CharDevice"))
server.until("a pod waits for its device", lambda: "is not a character device" in str(state(server, "typed")))
plug(5)
server.until("it starts when that appears", lambda: minor_in("typed") == "5")
start(server, "untyped", **with_radio(""))
start(server, "unaware", **with_radio("CharDevice"))
below = with_radio("", dev)
below["container"]["volumeMounts"][0]["subPath"] = link.name
start(server, "below", **below)
start(server, "once", **with_radio("CharDevice"), restartPolicy="Never")

create(server, "expanded", volumes=[{"name": "dev", "hostPath": {"path": "/dev"}}], container={
    "env": [{"name": "PORT", "value": "ttyAbsent0"}], "volumeMounts": [{"name": "dev", "mountPath": "/radio", "subPathExpr": "$(PORT)"}]})
server.until("a subPathExpr waits for its device", lambda: "the device /dev/ttyAbsent0 does not exist" in str(state(server, "expanded")))

link.unlink()
for pod in ("typed", "untyped", "below"):
    server.kubectl("exec", pod, "--", "touch", "/lost", check=False)  # The container's exit may end the command.
server.until("without the device, a container with a type waits", lambda: "is not a character device" in str(state(server, "typed")))
server.until("one without a type gets an empty directory", lambda: run(server, "untyped", "stat -c %F /dev/radio") == "directory")
server.until("so does a subPath", lambda: run(server, "below", "stat -c %F /dev/radio") == "directory")
server.patch(CORE + "configmaps/settings", {"data": {"channel": "25"}})
server.until("other volumes are still updated", lambda: run(server, "unaware", "cat /settings/channel") == "25")
check(not os.path.lexists(link), "nothing takes the device's place on the host")

plug(7)
for pod in ("typed", "untyped", "below", "unaware"):
    server.until(f"pod {pod} gets the new device", lambda pod=pod: minor_in(pod) == "7")
check(minor_in("once") == "5", "a container that must not restart keeps running")
check(state(server, "unaware")["restartCount"] == 1, "the others restart once for it")

absent = "/dev/logger-" + server.instance
start(server, "optional", **with_radio("", absent))
check(not os.path.lexists(absent), "no directory is created in /dev")
start(server, "sharing", **with_radio("", absent))
run(server, "optional", "echo shared >/dev/radio/file")
check(run(server, "sharing", "cat /dev/radio/file") == "shared", "pods can still share such a directory")
done()
