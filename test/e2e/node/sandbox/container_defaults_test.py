#!/usr/bin/env python3
"""What a container gets without asking is what containerd gives it (docs/workloads/pods.md)."""
import glob
import json
import os
import pathlib

import pods
from custom_images import Entry, write_image
from lib import SKERRY, Server, check, done, poll, sh
from lib import skip_check
from lib.kernel import runs_pods_in_user_namespaces
from lib.sanitizers import HAS_SANITIZER_THREAD

# Prints the error of each system call, or "ok".
CALLS = r"""
#define _GNU_SOURCE
#include <errno.h>
#include <sched.h>
#include <stdio.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>
static void report(long result) { puts(result < 0 ? strerrorname_np(errno) : "ok"); }
int main(int argc, char** argv) {
  for (int i = 1; i < argc; ++i) {
    if (!strcmp(argv[i], "future")) report(syscall(1000));
    if (!strcmp(argv[i], "clone3")) report(syscall(SYS_clone3, 0, 0));
    if (!strcmp(argv[i], "keyctl")) report(syscall(SYS_keyctl, -1));
    if (!strcmp(argv[i], "unshare")) report(unshare(0));
    if (!strcmp(argv[i], "newns")) report(syscall(SYS_clone, CLONE_NEWNS | CLONE_FS, 0, 0, 0, 0));
    if (!strcmp(argv[i], "alg")) report(socket(AF_ALG, -1, 0));
    if (!strcmp(argv[i], "ping")) report(socket(AF_INET, SOCK_DGRAM, 1));
    if (!strcmp(argv[i], "statx")) report(syscall(SYS_statx, 0, 0, 0, 0, 0));
    if (!strcmp(argv[i], "faccessat2")) report(syscall(SYS_faccessat2, 0, "/", 0, 0));
  }
}
"""
IMAGE, NO_ENTRYPOINT = "test.example/database:1", "test.example/plain:1"

s = Server(node=True)
sh("cc", "-static", "-x", "c", "-o", s.dir + "/calls", "-", input=CALLS)
write_image(s.dir + "/database.tar", IMAGE, {"Volumes": {"/data/": {}, "absent": {}, "/var/run/db": {}, "/srv/db/files": {}, "/home": {}}}, [
    Entry("bin/calls", pathlib.Path(s.dir, "calls").read_bytes()),
    Entry("etc/passwd", b"root:x:0:0::/root:/bin/sh\ndb:x:70:70::/home/db:/bin/sh\n"),
    Entry("etc/group", b"root:x:0:\ndb:x:70:\nstaff:x:50:db\n"),
    Entry("data", mode=0o750, owner=70), Entry("data/seed", b"seeded\n", 0o600, 70), Entry("data/link", target="seed"),
    Entry("var/run", target="/run"), Entry("run/db", owner=70),
    Entry("home", target="/opt/db/state/home"), Entry("opt/db/state/home")])
write_image(s.dir + "/plain.tar", NO_ENTRYPOINT, {"Entrypoint": [""], "Cmd": ["echo", "started"]})
SYSTEM = {"/dev": {}, "/dev/shm": {}, "/proc/sys": {}, "/sys/fs/cgroup": {}}
write_image(s.dir + "/system.tar", "test.example/system:1", {"Volumes": SYSTEM})
EXCESSIVE = {"many": ([f"/v{n}" for n in range(101)], "more than 100 volumes"), "long": (["/a" * 100000], "not a valid path")}
for name, (paths, _) in EXCESSIVE.items():
    write_image(f"{s.dir}/{name}.tar", f"test.example/{name}:1", {"Volumes": {path: {} for path in paths}})
s.wait_node()
s.account_token()
for archive in ("database", "plain", "system", *EXCESSIVE):
    sh(SKERRY, "images", "import", f"{s.dir}/{archive}.tar", *s.own)

# A profile from before faccessat2, which names every older call but statx.
header = sh("cc", "-E", "-dM", "-include", "sys/syscall.h", "-x", "c", "/dev/null").stdout
numbers = [line.split()[1:] for line in header.splitlines() if line.startswith("#define __NR_")]
older = [n[0][5:] for n in numbers if n[0] != "__NR_statx" and not (n[1].isdigit() and int(n[1]) >= 439)]
os.makedirs(s.dir + "/data/agent/seccomp")
pathlib.Path(s.dir, "data/agent/seccomp/old.json").write_text(json.dumps(
    {"defaultAction": "SCMP_ACT_ERRNO", "syscalls": [{"names": older, "action": "SCMP_ACT_ALLOW"}]}))

USER = {"runAsUser": 70, "capabilities": {"drop": ["ALL"]}, "readOnlyRootFilesystem": True}
PORT_START = "/proc/sys/net/ipv4/ip_unprivileged_port_start"
expected = {}


def expect(name, claim, script, output, security=None, mounts=(), **spec):
    container = pods.shell(script, image=IMAGE, securityContext=security or {},
                           volumeMounts=[{"name": volume, "mountPath": path} for volume, path in mounts])
    code, answer = pods.make(s, name, container, **spec)
    assert code == 201, answer
    expected[name] = (claim, output.split())


VOLUME = "stat -c '%u %a' /data; cat /data/link; touch /data/new /run/db/pid && echo writable; stat -c %u /absent"
expect("volume", "a VOLUME is writable and has the image's files and owner", VOLUME, "70 750 seeded writable 0", USER)
expect("ports", "any user binds port 80 and opens a ping socket", "httpd -p 80 && calls ping", "ok", USER)
expect("own-sysctl", "the pod's own sysctl wins", "cat " + PORT_START, "500",
       securityContext={"sysctls": [{"name": "net/ipv4/ip_unprivileged_port_start", "value": "500"}]})
expect("host-network", "the host's network keeps its settings", "cat " + PORT_START, "1024", hostNetwork=True)
os.mkdir(s.dir + "/kept")
os.symlink("kept", s.dir + "/link")
expect("covered", "a pod's volume at or above a VOLUME replaces it",
       "test -e /data/seed -o -e /run/db || echo hidden; mkdir -p /srv/db/files; echo rows >/srv/db/files/table", "hidden",
       mounts=[("empty", "/data"), ("empty", "/run/"), ("host", "/srv/db")],
       volumes=[{"name": "empty", "emptyDir": {}}, {"name": "host", "hostPath": {"path": s.dir + "/link"}}])
expect("nested", "a pod's volume below a VOLUME is visible", "stat -c %a /data/inner; cat /data/seed", "777 seeded",
       mounts=[("empty", "/data/inner")], volumes=[{"name": "empty", "emptyDir": {}}])
expect("linked", "a pod's volume below a VOLUME that is a symbolic link is visible", "stat -c %a /home/inner", "777",
       mounts=[("empty", "/home/inner")], volumes=[{"name": "empty", "emptyDir": {}}])
expect("seccomp", "unknown system calls return ENOSYS and refused ones EPERM",
       "calls future clone3 keyctl unshare newns alg faccessat2", "ENOSYS ENOSYS EPERM EPERM EPERM EPERM ok")
expect("admin", "a capability admits its system calls", "calls unshare newns keyctl", "ok EINVAL EPERM",
       {"capabilities": {"add": ["SYS_ADMIN"]}})
expect("localhost", "calls that are newer than a Localhost profile return ENOSYS", "calls statx faccessat2", "EPERM ENOSYS",
       {"seccompProfile": {"type": "Localhost", "localhostProfile": "old.json"}})
expect("user", "HOME, HOSTNAME and groups come from the image and the pod", "echo $HOME $HOSTNAME; id -G; umask",
       "/home/db user 70 50 0022", USER)
expect("strict", "the policy Strict ignores the image's groups", "id -G", "70 60", USER,
       securityContext={"supplementalGroupsPolicy": "Strict", "supplementalGroups": [60]})
expect("etc", "a read-only root includes resolv.conf and hostname",
       "for f in hosts hostname resolv.conf; do touch /etc/$f 2>/dev/null; echo $?; done", "0 1 1", {"readOnlyRootFilesystem": True})
if os.path.exists("/sys/fs/cgroup/cpuset/cpuset.cpus"):
    expect("cpuset", "cpuset is mounted on cgroup v1", "cd /sys/fs/cgroup/cpuset; cat cpuset.cpus; grep -x 1 tasks",
           pathlib.Path("/sys/fs/cgroup/cpuset/cpuset.cpus").read_text() + "1")
else:
    skip_check("this machine has no cpuset hierarchy of cgroup v1")
if HAS_SANITIZER_THREAD:
    skip_check("a sanitizer runs a thread, so no process can enter a user namespace")
elif runs_pods_in_user_namespaces():
    expect("users", "volumes, ports and ping work in a user namespace", VOLUME + "; httpd -p 80 && calls ping",
           "70 750 seeded writable 0 ok", USER, hostUsers=False)
else:
    skip_check("this kernel cannot run pods in user namespaces")
pods.make(s, "entrypoint", {"name": "c", "image": NO_ENTRYPOINT})
expected["entrypoint"] = ('ENTRYPOINT [""] means none', ["started"])
pods.make(s, "system", pods.shell("stat -f -c %T /dev/shm /dev/pts /proc/sys; ls /sys/fs/cgroup | grep -q . && echo cgroups", image="test.example/system:1"))
expected["system"] = ("a VOLUME hides nothing in /dev, /proc or /sys", ["tmpfs", "devpts", "proc", "cgroups"])
for name, (_, message) in EXCESSIVE.items():
    pods.make(s, name, pods.shell("true", image=f"test.example/{name}:1"))
    status = pods.wait(s, name, lambda status, message=message: message in json.dumps(status) or pods.ended(status))
    check(message in json.dumps(status), "an image is refused with the reason: " + message)

for name, (claim, output) in expected.items():
    status = pods.wait(s, name, pods.ended)
    got = pods.log(s, name).split()
    check(got == output, claim if got == output else f"{claim}: {got} {status}")
check(os.path.exists(s.dir + "/kept/files/table"), "what is written below the pod's volume is on that volume")

volumes = s.dir + "/data/containers/*/volumes/*/seed"
check(glob.glob(volumes), "the volumes are kept with their containers")
s.must("DELETE", "/api/v1/namespaces/default/pods")
check(poll(lambda: not glob.glob(volumes)), "and are removed with them")
done()
