#!/usr/bin/env python3
"""Volumes that an administrator writes: directories, devices, block volumes. What nodes and tenants get of others' volumes."""
from disks import *
from lib import atexit, check, done, sh

s = Machine("--disable", "local-storage")


def volume(name, source, node="node-1", **terms):
    return s.static_claim(name, "16Mi", source, node, **terms)


def device(name):
    sh("truncate", "-s", "16M", s.dir + "/" + name)
    path = sh("losetup", "--find", "--show", s.dir + "/" + name).stdout.strip()
    atexit.register(sh, "losetup", "-d", path)
    return path


folder, blank, swap, raw = s.dir + "/folder", device("blank"), device("swap"), device("raw")
os.mkdir(folder)
sh("mkswap", swap)
as_device = {"volumeDevices": [{"name": "v", "devicePath": "/dev/v"}]}
s.pod("folder", volume("folder", {"local": {"path": folder}, "mountOptions": ["noexec"]}, accessModes=["ReadWriteOncePod"]))
s.pod("host", volume("host", {"hostPath": {"path": folder}}))
s.pod("blank", volume("blank", {"local": {"path": blank}}))
s.pod("swap", volume("swap", {"local": {"path": swap, "fsType": "ext4"}}))
s.pod("raw", volume("raw", {"local": {"path": raw}}, volumeMode="Block"), container=as_device)
s.pod("raw-reader", of_claim("raw", readOnly=True), container=as_device)
s.pod("raw-mounter", of_claim("raw"))
s.pod("far", volume("far", {"local": {"path": folder}}, node="other"), nodeName="node-1")
s.pod("option", {"nfs": {"server": "-oremount", "path": "/"}})
s.pod("unused", {"secret": {"secretName": "missing"}}, container={"volumeMounts": []})

check(s.run("unused", "echo runs") == "runs", "no pod waits for a volume that it does not mount")
check("denied" in s.run("folder", "echo true >/v/x; chmod +x /v/x; /v/x"), "mountOptions hold")
check(s.run("host", "cat /v/x") == "true", "a hostPath volume")
check(blank in s.run("blank", "echo kept >/v/x; df /v"), "an empty device gets a file system")
s.run("raw", "echo blocks | dd of=/dev/v conv=fsync")
said = s.run("raw-reader", "head -n 1 /dev/v; echo x >/dev/v")
check(said.startswith("blocks") and "not permitted" in said, "a block volume, also for reading only")
s.pod("twin", of_claim("folder"), nodeName="node-1")
refused = {"swap": "already contains swap", "raw-mounter": "has volumeMode Block", "far": "NodeAffinity", "option": "neither a name", "twin": "ReadWriteOncePod"}
for pod, words in refused.items():
    comes("%s is refused: %s" % (pod, words), lambda: s.told(pod, "FailedMount", words))
s.kill()
s.start()
s.delete(*(PODS + name for name in ["folder", "host", "blank", "raw", "raw-reader", *refused]))
check(not s.mounted() and not os.listdir(s.dir + "/data/agent/volumes"), "pods go after their volumes, which an earlier life has mounted")
check(os.listdir(folder) == ["x"], "the data stays")
s.pod("again", of_claim("blank"))
check(s.run("again", "cat /v/x") == "kept", "a device is formatted once")
check(s.gone(CLASSES + "local-path"), "the default class can be disabled")

print("another node")
cert = s.join("other")[2]
s.must("POST", "/api/v1/nodes", {"metadata": {"name": "other"}})
SECRETS = "/api/v1/namespaces/kube-system/secrets/"
refs = {"nodeStageSecretRef": "for-nodes", "controllerPublishSecretRef": "for-controllers"}
for name in refs.values():
    s.must("POST", SECRETS[:-1], {"metadata": {"name": name}})
volume("its", {"csi": {"driver": "d", "volumeHandle": "h", **{key: {"namespace": "kube-system", "name": name} for key, name in refs.items()}}})
paths = [CLAIMS + "its", VOLUMES + "its", SECRETS + "for-nodes", SECRETS + "for-controllers", VOLUMES + "blank", VOLUMES[:-1]]
readable = lambda: [path for path in paths if s.call("GET", path, cert=cert)[0] != 403]
check(readable() == [], "reads nothing without a pod")
s.claim("thief", "16Mi", volumeName="blank")
for name in "its", "thief":
    s.pod(name, of_claim(name), nodeName="other")
check(readable() == paths[:3], "and with pods what they need, whatever volume a claim names")
for path, body, code in [(CLAIMS + "its/status", {"status": {"capacity": {"storage": "17Mi"}}}, 200),
                         (CLAIMS + "its/status", {"status": {"phase": "Lost"}}, 403),
                         (CLAIMS + "its/status", {"metadata": {"finalizers": None}}, 403),
                         (CLAIMS + "blank/status", {"status": {"capacity": {"storage": "17Mi"}}}, 403),
                         (VOLUMES + "its/status", {"status": {"phase": "Released"}}, 403)]:
    check(s.call("PATCH", path, body, cert=cert, headers=MERGE)[0] == code, "%d for %s" % (code, body))
for node in "other", "third":
    s.must("POST", VOLUMES[:-1], {
        "metadata": {"name": "pvc-" + node, "annotations": {"skerry.io/local-path-node": node, "pv.kubernetes.io/provisioned-by": "rancher.io/local-path"}},
        "spec": dict(s.must("GET", VOLUMES + "far")["spec"], local={"path": "/pvc-%s_a_b" % node}, persistentVolumeReclaimPolicy="Delete",
                     claimRef={"namespace": "a", "name": "b", "uid": "gone"})}, headers=AS_CONTROLLER)
comes("a volume whose node has left says so", lambda: s.told("pvc-third", "VolumeFailedDelete", "not in the cluster"))
paths = [VOLUMES + "pvc-other", VOLUMES + "pvc-third"]
comes("a node reads what it has to delete", lambda: readable() == paths[:1])
answers = {"reclaim.skerry.io/pvc-other": "done", "reclaim.skerry.io/pvc-third": "done"}
until("it is asked", lambda: "reclaim.skerry.io/pvc-other" in str(s.must("GET", "/api/v1/nodes/other")))
s.call("PATCH", "/api/v1/nodes/other", {"metadata": {"annotations": answers}}, cert=cert, headers=MERGE)
comes("and answers only for its own", lambda: s.gone(paths[0]) and not s.gone(paths[1]))
done()
