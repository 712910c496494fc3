#!/usr/bin/env python3
"""The files of host programs: Skerry's stay hidden however they are placed or replaced, the node's are never changed, and a
vendor's archive can write to its own directories (docs/workloads/mixed-workloads.md)."""
import atexit
import functools
import hashlib
import http.server
import os
import threading
from pathlib import Path

from lib import Server, check, done, own_mounts, poll, sh, temp_dir

PODS = "/api/v1/namespaces/default/pods"
FILES_PORT = 8123


def write(path, text="secret\n", mode=0o644):
    Path(path).parent.mkdir(parents=True, exist_ok=True)
    Path(path).write_text(text)
    Path(path).chmod(mode)


own_mounts()
sh("mount", "--bind", temp_dir(), "/opt")
os.chmod("/opt", 0o755)
write("/opt/vendor/conf/scale.ini", "kg\n")
write("/opt/vendor/for-group-root", mode=0o640)
os.symlink("conf", "/opt/vendor/current")
write("/opt/shop/prices", "apples\n")
write("/opt/shop/tokens.csv", "a-token-of-the-till,till,1\n")
write("/opt/closed/license")
os.chmod("/opt/closed", 0o700)
write("/opt/local-path-provisioner/pvc-1/rows")
write("/opt/disk/readme", "disk\n")
sh("mount", "--bind", temp_dir(), "/usr/local/etc")
write("/usr/local/etc/passwords")
for number in range(1001):
    write(f"/opt/crowded/{number}")
# Skerry's directory is a bind mount of a directory in /opt, and its volumes are linked to another one.
data = temp_dir()
os.mkdir("/opt/disk/skerry")
sh("mount", "--bind", "/opt/disk/skerry", data)
atexit.register(sh, "umount", "--lazy", data)
write("/opt/disk/volumes/rows")
os.mkdir(data + "/data", 0o700)
os.symlink("/opt/disk/volumes", data + "/data/storage")

server = Server("--enable-runtime", "host,host-raw", "--insecure-registry", f"127.0.0.1:{FILES_PORT}", "--token-auth-file",
                "/opt/shop/tokens.csv", "--snapshot-dir", "/opt/shop/snapshots", node=True, data=data)
served = Path(temp_dir())
write(served / "tree/var/logs/old.log")
os.symlink("/opt/vendor/conf", served / "tree/link")
sh("tar", "-czf", str(served / "tree.tgz"), "-C", str(served / "tree"), ".")
files = http.server.ThreadingHTTPServer(("127.0.0.1", FILES_PORT),
                                        functools.partial(http.server.SimpleHTTPRequestHandler, directory=str(served)))
threading.Thread(target=files.serve_forever, daemon=True).start()
ARCHIVE = f"http://127.0.0.1:{FILES_PORT}/tree.tgz@sha256:" + hashlib.sha256((served / "tree.tgz").read_bytes()).hexdigest()
server.wait_node()
for path in ("/apis/node.k8s.io/v1/runtimeclasses/host", "/apis/node.k8s.io/v1/runtimeclasses/host-raw",
             "/api/v1/namespaces/default/serviceaccounts/default"):
    server.until(path + " exists", lambda path=path: server.admin("GET", path)[0] == 200)
server.must("POST", "/api/v1/namespaces/default/configmaps", {"metadata": {"name": "settings"}, "data": {"unit": "lb"}})


def create(name, runtime_class="host", user=None, **container):
    server.must("POST", PODS, {"metadata": {"name": name}, "spec": {
        "runtimeClassName": runtime_class, "securityContext": user or {}, "terminationGracePeriodSeconds": 0,
        "containers": [{"name": "c", "image": "host", "command": ["sleep", "600"], **container}],
        "volumes": [{"name": "settings", "configMap": {"name": "settings"}}]}})


def start(name, *arguments, **container):
    """Returns a function that runs a shell command in the new pod, and returns the words of its standard output."""
    create(name, *arguments, **container)
    server.until(name + " runs", lambda: server.must("GET", f"{PODS}/{name}")["status"]["phase"] == "Running")
    return lambda script: server.kubectl("exec", name, "--", "sh", "-c", f"exec 2>/dev/null; {script}; true").split()


run = start("root", user={"runAsUser": 0})
check(run("find /opt/disk /opt/local-path-provisioner -type f -size +0 ! -name log.txt ! -path '*/cache/*'") == ["/opt/disk/readme"],
      "neither a bind mount's source nor a link's target shows Skerry's data, and no provisioner's volumes are shown")
check(run("ls /usr/local/etc; echo end") == ["end"], "the configuration in /usr/local is hidden")
write("/opt/shop/new", "a-newer-token-of-the-till,till,1\n")
os.rename("/opt/shop/new", "/opt/shop/tokens.csv")
write("/opt/shop/snapshots/first")
check(run("cat /opt/shop/* /opt/shop/*/*") == ["apples"], "private files stay hidden when they are replaced or created later")

before = sh("find", "/opt/vendor", "/opt/closed").stdout
run = start("volumes", workingDir="/opt/vendor/work", volumeMounts=[
    {"name": "settings", "mountPath": "/opt/vendor/current/unit.ini", "subPath": "unit"},
    {"name": "settings", "mountPath": "/opt/closed/settings"},
    {"name": "settings", "mountPath": "/usr/local/etc/scale"}])
check(run("pwd; cat /opt/vendor/conf/* /usr/local/etc/scale/unit") == ["/opt/vendor/work", "kg", "lblb"],
      "volumes and the working directory can be new paths among the node's files")
check(sh("find", "/opt/vendor", "/opt/closed").stdout == before, "these paths are not created on the node")
check(run("cat /opt/closed/license; echo end") == ["end"], "a directory with such a volume keeps its permissions")
check(run("touch /var/lock/LCK..ttyS0 && ls /run/lock") == ["LCK..ttyS0"], "a serial port can be locked")
create("crowded", volumeMounts=[{"name": "settings", "mountPath": "/opt/crowded/settings"}])
check(poll(lambda: "has more than 1000 entries" in server.kubectl("describe", "pod", "crowded"), 60),
      "a new path in a very large directory is refused")

for runtime_class in ("host", "host-raw"):
    run = start("archive-" + runtime_class, runtime_class, {"runAsUser": 43210}, image=ARCHIVE)
    check(run("touch var/logs/new.log; ls var/logs") == ["new.log", "old.log"], runtime_class + ": an archive's directories are writable")
    check(run("id -G; cat /opt/vendor/for-group-root") == ["65534"], runtime_class + ": a user without an account is not in group root")
check(os.stat("/opt/vendor/conf").st_uid == 0, "a link in the archive does not change the owner of the node's directory")
check(start("group", user={"runAsUser": 43210, "runAsGroup": 0})("id -G") == ["0"], "a pod can ask for group root")
done()
