#!/usr/bin/env python3
"""Restart rules, image volumes, other OCI runtimes, user namespaces, AppArmor and checkpoints, with real containers."""
from common import *
import tarfile
from lib import skip_check
from lib.kernel import runs_pods_in_user_namespaces
from lib.sanitizers import HAS_SANITIZER_THREAD

s = Server("--runtime-handler", "same=", node=True)
s.wait_node()
s.account_token()  # there is a service account for pods
handlers = {h["name"]: h["features"] for h in s.must("GET", "/api/v1/nodes/" + s.name)["status"]["runtimeHandlers"]}
SCRATCH, AT_SCRATCH = {"name": "d", "emptyDir": {}}, {"name": "d", "mountPath": "/d"}
IMAGE = {"name": "i", "image": {"reference": pods.IMAGE}}


def make(name, *containers, **spec):
    code, answer = pods.make(s, name, *containers, **spec)
    assert code == 201 and "not honoured" not in str(s.last_headers), (answer, str(s.last_headers))


def says(name, words, claim):
    status = pods.wait(s, name, pods.ended)
    got = pods.log(s, name).split()
    check(got == words.split(), claim if got == words.split() else "%s: %s %s" % (claim, got, status))
    return status


def runs(name):
    status = pods.wait(s, name, lambda status: status["phase"] != "Pending")
    assert status["phase"] == "Running", status


def inside(name, script):
    return kubectl(s, "exec", name, "--", "sh", "-c", script)


def first_ends_with_42(action):
    return pods.shell("[ -e /d/once ] && exec cat /d/trace; touch /d/once; exit 42", volumeMounts=[AT_SCRATCH], restartPolicy="Never",
                      restartPolicyRules=[{"action": action, "exitCodes": {"operator": "In", "values": [42]}}])


init = pods.shell("echo init >>/d/trace", name="init", volumeMounts=[AT_SCRATCH])
sidecar = pods.shell("exec sleep 999", name="side", restartPolicy="Always",
                     restartPolicyRules=[{"action": "RestartAllContainers", "exitCodes": {"operator": "NotIn", "values": [0]}}])
make("one", first_ends_with_42("Restart"), initContainers=[init], volumes=[SCRATCH])
make("all", first_ends_with_42("RestartAllContainers"), initContainers=[init, sidecar], volumes=[SCRATCH])
says("one", "init", "a rule restarts a container that its policy would not")
status = says("all", "init init", "a rule restarts all containers, from the first; volumes stay")
check([c["restartCount"] for c in status["initContainerStatuses"] + status["containerStatuses"]] == [1, 1, 1], "each once, and the sidecar's end restarts nothing")

make("image", pods.shell("ls /i/bin/busybox /part/busybox; touch /i/x 2>/dev/null || echo read-only",
                         volumeMounts=[{"name": "i", "mountPath": "/i"}, {"name": "i", "mountPath": "/part", "subPath": "bin"}]), volumes=[IMAGE])
says("image", "/i/bin/busybox /part/busybox read-only", "an image is a volume, whole or in part")
for name, reference, part, why in (("no-image", "skerry.local/none:1", "", "ErrImageNeverPull"), ("no-part", pods.IMAGE, "none", "ImageVolumeMountFailed")):
    make(name, pods.shell("true", volumeMounts=[{"name": "i", "mountPath": "/i", "subPath": part}]), volumes=[{"name": "i", "image": {"reference": reference, "pullPolicy": "Never"}}])
    check(why in str(pods.wait(s, name, lambda status: why in str(status))), "%s waits with %s" % (name, why))

check({"", "crun", "runc", "same"} <= set(handlers), "the node names its handlers: %s" % list(handlers))
for name in ("runc", "same", "unknown"):
    s.must("POST", "/apis/node.k8s.io/v1/runtimeclasses", {"metadata": {"name": name}, "handler": name})
    make(name, pods.shell("exec sleep 999", resources={"limits": {"memory": "64Mi"}}), runtimeClassName=name)
runs("same")
runs("runc")
check(len(sh("runc", "--root", s.dir + "/run/crun", "list", "-q").stdout.split()) == 1, "runc runs one container")
check(inside("runc", "hostname; cat /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes 2>/dev/null; true").split() == ["runc", str(64 << 20)], "in its pod, with its limits")
check("not permitted" in inside("runc", "mknod /dev/log c 1 11 && echo made && head -c0 /dev/log; true").partition("made")[2], "and without the machine's devices")
check(until(lambda: 'no runtime for "unknown" is configured' in str(events(s, "FailedCreatePodSandBox"))), "a pod with an unknown handler has no sandbox")

if runs_pods_in_user_namespaces():
    check(handlers[""]["userNamespaces"], "the node reports that it supports user namespaces")
if HAS_SANITIZER_THREAD:
    skip_check("a sanitizer runs a thread, so no process can enter a user namespace")
elif handlers[""]["userNamespaces"]:
    os.mkdir(s.dir + "/host", 0o700)
    script = """id -u; touch /new /etc/passwd here /d/f /h/f /dev/shm/f; stat -c %u /new /bin/busybox /h/f /i/bin /var/run/secrets/kubernetes.io/serviceaccount/token
                cat /proc/sys/kernel/shm_rmid_forced /proc/sys/net/ipv4/tcp_fin_timeout; ip link set lo mtu 2000; grep -c ' /proc/sys ' /proc/mounts; hostname >/dev/stdout"""
    for name, more in (("users", {}), ("users-shared", {"shareProcessNamespace": True}), ("users-runc", {"runtimeClassName": "runc"})):
        make(name, pods.shell(script, workingDir="/made/here", securityContext={"procMount": "Unmasked", "capabilities": {"add": ["NET_ADMIN"]}},
                              volumeMounts=[AT_SCRATCH, {"name": "h", "mountPath": "/h"}, {"name": "i", "mountPath": "/i"}]),
             hostUsers=False, volumes=[SCRATCH, IMAGE, {"name": "h", "hostPath": {"path": s.dir + "/host"}}], **more,
             securityContext={"sysctls": [{"name": "kernel.shm_rmid_forced", "value": "1"}, {"name": "net.ipv4.tcp_fin_timeout", "value": "41"}]})
        says(name, "0  0 0 0 0 0  1 41 0 " + name, name + ": root of its own files, volumes and network")
    check(os.stat(s.dir + "/host/f").st_uid == 0, "files of volumes have the pod's own ids on disk")

    def range_of(name):
        return inside(name, "cat /proc/self/uid_map").split()

    make("a", pods.shell("exec sleep 999", securityContext={"procMount": "Unmasked"}), hostUsers=False, restartPolicy="Always")
    runs("a")
    before = range_of("a")
    check(before[::2] == ["0", "65536"] and int(before[1]) >= 65536, "outside it is somebody else: %s" % before)
    check("denied" in inside("a", "(true >>/proc/sys/vm/swappiness); true"), "who cannot change the machine's kernel")
    s.lose_power()
    s.start()
    make("b", pods.shell("exec sleep 999"), hostUsers=False)
    runs("b")
    check(until(lambda: range_of("a") == before), "a pod keeps its range over a power cut")
    check(range_of("b")[0] == "0" and range_of("b") != before, "and no other gets it")
else:
    make("users", pods.shell("true"), hostUsers=False)
    check(until(lambda: "does not support user namespaces" in str(events(s, "FailedCreatePodSandBox"))), "no user namespaces here, and a pod is told so")
    skip_check("this kernel cannot run pods in user namespaces")

make("armored", pods.shell("cat /proc/self/attr/current"), securityContext={"appArmorProfile": {"type": "RuntimeDefault"}})
if not os.path.exists("/sys/kernel/security/apparmor"):
    check(pods.wait(s, "armored", pods.ended).get("reason") == "AppArmor", "no AppArmor here: a pod that asks for it is refused")
    skip_check("this kernel has no AppArmor")
elif shutil.which("apparmor_parser"):
    says("armored", "skerry-default (enforce)", "a pod runs under the default profile")
else:
    skip_check("this machine has no apparmor_parser")
if not os.path.exists("/sys/fs/selinux/class/process"):
    make("labelled", pods.shell("echo runs"), securityContext={"seLinuxOptions": {"level": "s0:c1,c2"}})
    says("labelled", "runs", "no SELinux here: labels mean nothing")

make("kept", pods.shell("exec sleep 999"))
runs("kept")
CHECKPOINT = "/api/v1/nodes/%s/proxy/checkpoint/default/" % s.name
check([s.admin("POST", CHECKPOINT + what)[0] for what in ("none/c", "kept/none", "kept/c?timeout=x")] == [404, 404, 400], "no checkpoint of what is not there")
code, answer = s.admin("POST", CHECKPOINT + "kept/c")
if shutil.which("criu") and sh("criu", "check", check=False).returncode == 0:
    check(code == 200 and {"checkpoint/pstree.img", "spec.dump", "rootfs-diff.tar"} <= set(tarfile.open(answer["items"][0]).getnames()), "a checkpoint: %s" % answer)
else:
    check(code == 500 and "criu" in answer["message"], "no criu that works here, and the answer says so")
    skip_check("a checkpoint needs a working criu")
check(inside("kept", "echo alive") == "alive", "the container goes on")

s.must("DELETE", PODS.rstrip("/"))
check(until(lambda: s.dir + "/run/c/" not in open("/proc/mounts").read() and s.dir + "/run/s/" not in open("/proc/mounts").read()), "deleted pods leave no mounts")
s.close()
check(not glob.glob("/sys/fs/cgroup/*/skerry-" + s.instance), "and killall no control groups")
done()
