#!/usr/bin/env python3
"""Programs on the node and in pods find volumes at kubelet's paths (docs/workloads/storage.md)."""
import os
import pathlib

import pods
from lib import SKERRY, Server, check, done, kernel, own_mounts, poll, sh, skip_check, synchronous, temp_dir

BASE = "/api/v1/namespaces/default/"
own_mounts()
TOP = temp_dir()
KUBELET = TOP + "/kubelet"
s = Server("--kubelet-dir", KUBELET, node=True)
s.wait_node()
s.account_token()
s.must("POST", BASE + "configmaps", {"metadata": {"name": "conf"}, "data": {"file": "settings"}})
s.must("POST", BASE + "secrets", {"metadata": {"name": "key"}, "stringData": {"file": "secret"}})
s.must("POST", BASE + "persistentvolumeclaims", {"metadata": {"name": "claim"}, "spec": {
    "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "16Mi"}}}})
VOLUMES = {"disk": {"emptyDir": {}}, "memory": {"emptyDir": {"medium": "Memory"}}, "conf": {"configMap": {"name": "conf"}},
           "key": {"secret": {"secretName": "key"}}, "both": {"projected": {"sources": [{"configMap": {"name": "conf"}}]}},
           "facts": {"downwardAPI": {"items": [{"path": "file", "fieldRef": {"fieldPath": "metadata.namespace"}}]}},
           "data": {"persistentVolumeClaim": {"claimName": "claim"}}}
WRITE = "for v in disk memory data; do echo -n $v >/$v/file; done; echo written; sleep 999"


def run(name):
    _, pod = pods.make(s, name, pods.shell(WRITE, volumeMounts=[{"name": v, "mountPath": "/" + v} for v in VOLUMES]),
                       volumes=[{"name": v, **source} for v, source in VOLUMES.items()])
    s.until(name + " runs", lambda: "written" in pods.log(s, name))
    return pod["metadata"]["uid"]


def delete(name, uid):
    s.must("DELETE", BASE + "pods/" + name)
    check(poll(lambda: not os.path.exists(f"{KUBELET}/pods/{uid}") and uid not in mounts()), name + " leaves no directory and no mount")


def mounts():
    return pathlib.Path("/proc/self/mountinfo").read_text()


def on_node(uid):
    files = {place: pathlib.Path(f"{KUBELET}/pods/{uid}/volumes/kubernetes.io~{place}/file") for place in EXPECTED}
    return {place: file.read_text() for place, file in files.items() if file.exists()}


def in_backup_pod(uid):
    return {place: s.kubectl("exec", "backup", "--", "cat", f"/host_pods/{uid}/volumes/kubernetes.io~{place}/file") for place in EXPECTED}


first = run("first")
volume = s.must("GET", BASE + "persistentvolumeclaims/claim")["spec"]["volumeName"]
EXPECTED = {"empty-dir/disk": "disk", "empty-dir/memory": "memory", "configmap/conf": "settings", "secret/key": "secret",
            "projected/both": "settings", "downward-api/facts": "default", "local-volume/" + volume: "data"}
check(on_node(first) == EXPECTED, f"the node has every kind of volume: {on_node(first)}")
check(os.stat(f"{KUBELET}/pods/{first}").st_mode & 0o007 == 0, "other users cannot enter")

pods.make(s, "backup", pods.shell("echo up; sleep 999", volumeMounts=[{"name": "pods", "mountPath": "/host_pods", "mountPropagation": "HostToContainer"}]),
          volumes=[{"name": "pods", "hostPath": {"path": KUBELET + "/pods"}}])
s.until("a backup pod runs", lambda: pods.log(s, "backup") == "up\n")
second = run("second")
check(in_backup_pod(first) == EXPECTED, "a pod that mounts the directory sees the volumes of earlier pods")
check(in_backup_pod(second) == EXPECTED, "and of later ones")
delete("first", first)
check(on_node(second) == EXPECTED, "the claim keeps its data for the other pod")

if kernel.has_loop_devices() and os.path.exists("/dev/fuse"):
    s.must("POST", synchronous.CLAIMS, synchronous.claim("mirrored"))
    _, made = pods.make(s, "mirrored", pods.shell("echo -n copied >/data/file; echo written; sleep 999", volumeMounts=[{"name": "data", "mountPath": "/data"}]),
                        volumes=[{"name": "data", "persistentVolumeClaim": {"claimName": "mirrored"}}])
    s.until("a pod with a synchronous volume runs", lambda: "written" in pods.log(s, "mirrored"))
    name = s.must("GET", synchronous.CLAIMS + "/mirrored")["spec"]["volumeName"]
    check(s.kubectl("exec", "backup", "--", "sh", "-c", f"cat /host_pods/{made['metadata']['uid']}/volumes/*/{name}/mount/file") == "copied",
          "Velero's pattern for a CSI volume finds it once")
    delete("mirrored", made["metadata"]["uid"])
else:
    skip_check("synchronous volumes need loop devices and FUSE")

# The state that a release without these paths leaves.
s.stop()
for line in mounts().splitlines():
    if line.split()[4].startswith(f"{KUBELET}/pods/{second}/volumes/"):
        sh("umount", line.split()[4])
sh("rm", "-r", f"{KUBELET}/pods/{second}/volumes", s.dir + "/data/agent/kubelet-paths")
s.start()
check(poll(lambda: on_node(second) == EXPECTED), "after an upgrade the volumes of running pods appear, with their data")

pathlib.Path(KUBELET, "cpu_manager_state").touch()
third = run("third")
check(not os.path.exists(f"{KUBELET}/pods/{third}"), "nothing is put where a kubelet would delete it")

s.stop()
killall = sh(SKERRY, "killall", *s.own, check=False)
check(killall.returncode == 0 and KUBELET + "/" not in mounts() and not os.listdir(KUBELET + "/pods"), "killall removes them " + killall.stderr)
check(pathlib.Path(f"{s.dir}/data/agent/pods/{second}/volumes/disk/file").read_text() == "disk", "and deletes no data")
sh("umount", "--lazy", KUBELET, check=False)
done()
