#!/usr/bin/env python3
"""Claims and volumes in a server without a node: the test plays the nodes and a provisioner."""
from common import *

CLASSES, ATTRIBUTES, DRIVERS, CSI_NODES, CAPACITIES = ("/apis/storage.k8s.io/v1/" + kind for kind in (
    "storageclasses", "volumeattributesclasses", "csidrivers", "csinodes", "namespaces/default/csistoragecapacities"))
SELECTED, PROVISIONER = "volume.kubernetes.io/selected-node", "volume.kubernetes.io/storage-provisioner"
DEFAULT, DRIVER = "storageclass.kubernetes.io/is-default-class", "disks.example.com"

s = Cluster("--node-monitor-grace-period", "1h")
s.account_token()


def make(kind, name, **fields):
    return s.must("POST", kind, {"metadata": {"name": name}, **fields})


def asking(of_class, **spec):
    return {"storageClassName": of_class, "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}, **spec}


def claim(name, of_class="", **spec):
    return make(CLAIMS, name, spec=asking(of_class, **spec))


def volume(name, of_class="", node=None, **spec):
    if node:
        spec["nodeAffinity"] = {"required": {"nodeSelectorTerms": [{"matchExpressions": [{"key": "box", "operator": "In", "values": [node]}]}]}}
    make(VOLUMES, name, spec={"storageClassName": of_class, "accessModes": ["ReadWriteOnce"], "capacity": {"storage": "2Gi"},
                              "csi": {"driver": DRIVER, "volumeHandle": name}, **spec})


def pod(name, *claims, **spec):
    volumes = [{"name": c, "persistentVolumeClaim": {"claimName": c}} for c in claims]
    make(PODS, name, spec={"containers": [{"name": "c", "image": "none"}], "volumes": volumes, **spec})


def phase(kind, name):
    return s.get(kind, name, "status", "phase")


def noted(name, key):
    return s.get(CLAIMS, name, "metadata", "annotations", key)


def node_of(name):
    return s.get(PODS, name, "spec", "nodeName")


def told(name, reason):
    return s.must("GET", EVENTS + "?fieldSelector=involvedObject.name=%s,reason=%s" % (name, reason))["items"]


def waits(name, why):
    s.wait("pod %s waits: %s" % (name, why), lambda: why in s.why_waiting(name))


def set_ready(node, status):
    room = {"cpu": "4", "memory": "8Gi", "pods": "110"}
    s.patch(NODES, node + "/status", status={"capacity": room, "allocatable": room, "conditions": [{"type": "Ready", "status": status}]})


for node in "abc":
    s.must("POST", NODES, {"metadata": {"name": node, "labels": {"box": node}}})
    set_ready(node, "True")
s.wait("three nodes take pods", lambda: not any(s.get(NODES, node, "spec", "taints") for node in "abc"))

print("binding and protection")
make(ATTRIBUTES, "fast", driverName=DRIVER, parameters={"iops": "9"})
claim("data", volumeAttributesClassName="fast")
s.wait("a claim says that there is no volume", lambda: told("data", "FailedBinding"))
volume("disk", volumeAttributesClassName="fast")
s.wait("it gets one that comes later", lambda: s.get(CLAIMS, "data", "status") == {
    "phase": "Bound", "accessModes": ["ReadWriteOnce"], "capacity": {"storage": "2Gi"}, "currentVolumeAttributesClassName": "fast"})
pod("user", "data", nodeName="a")
in_use = {CLAIMS: "data", VOLUMES: "disk", ATTRIBUTES: "fast"}
make(ATTRIBUTES, "unused", driverName=DRIVER, parameters={"iops": "1"})
claim("unused", "none")
volume("unused")
for kind, name in in_use.items():
    s.delete(kind, name)
    s.delete(kind, "unused")
s.wait("what is not in use goes", lambda: not any(s.get(kind, "unused") for kind in in_use))
check(all(s.get(*what) for what in in_use.items()), "what was deleted before it, and is in use, stays")
s.delete(PODS, "user")
s.wait("and goes with the pod", lambda: not any(s.get(*what) for what in in_use.items()))

volume("kept")
claim("first")
s.wait("a volume is bound", lambda: phase(CLAIMS, "first") == phase(VOLUMES, "kept") == "Bound")
s.delete(CLAIMS, "first")
s.wait("and released", lambda: phase(VOLUMES, "kept") == "Released")
claim("second", volumeName="kept")
s.wait("nobody else gets its data", lambda: told("second", "FailedBinding"))
s.patch(VOLUMES, "kept", spec={"claimRef": None})
s.wait("until an administrator frees it", lambda: phase(CLAIMS, "second") == "Bound")
s.delete(VOLUMES, "kept")
s.patch(VOLUMES, "kept", metadata={"finalizers": None})
s.wait("a claim whose volume is taken away is Lost", lambda: phase(CLAIMS, "second") == "Lost")

many = ["many-%d" % i for i in range(20)]
for name in many:
    claim(name, "many")
for i, name in enumerate(many):
    volume(name, "many")
    if i % 7 == 6:
        s.kill()
        s.start()
s.wait("20 claims are bound by a server that is killed meanwhile", lambda: all(phase(CLAIMS, name) == "Bound" for name in many))
check([s.get(VOLUMES, s.get(CLAIMS, name, "spec", "volumeName"), "spec", "claimRef", "name") for name in many] == many, "each to a volume of its own")

for there in s.must("GET", CLASSES)["items"]:
    s.patch(CLASSES, there["metadata"]["name"], metadata={"annotations": {DEFAULT: "false"}})
check("storageClassName" not in claim("early", None)["spec"], "without a default a claim has no class")
s.must("POST", CLASSES, {"metadata": {"name": "usual", "annotations": {DEFAULT: "true"}}, "provisioner": DRIVER})
s.wait("it gets the default that comes later, and that one's provisioner", lambda: noted("early", PROVISIONER) == DRIVER)

scratch = [{"name": "tmp", "ephemeral": {"volumeClaimTemplate": {"metadata": {"labels": {"a": "b"}}, "spec": asking("none")}}}]
pod("brief", volumes=scratch, nodeName="a")
s.wait("an ephemeral volume gets its claim", lambda: s.get(CLAIMS, "brief-tmp", "metadata", "labels") == {"a": "b"})
s.must("DELETE", PODS + "/brief?gracePeriodSeconds=0&propagationPolicy=Foreground")
s.wait("both go, also where the pod waits for its claim", lambda: not s.get(CLAIMS, "brief-tmp") and not s.get(PODS, "brief"))
claim("thief-tmp", "none")
pod("thief", volumes=scratch)
s.wait("another claim of that name is not taken", lambda: told("thief", "FailedBinding"))

print("scheduling")
waits("thief", "PVC default/thief-tmp was not created for pod default/thief (pod is not owner)")
pod("one", "alone")
waits("one", 'persistentvolumeclaim "alone" not found')
claim("alone", accessModes=["ReadWriteOncePod"])
waits("one", "pod has unbound immediate PersistentVolumeClaims")
volume("alone", node="b", accessModes=["ReadWriteOncePod"])
s.wait("it goes where its volume lies", lambda: node_of("one") == "b")
pod("two", "alone")
waits("two", "ReadWriteOncePod access mode already in-use")
s.delete(PODS, "one")
s.wait("it follows the first", lambda: node_of("two") == "b")
make("/apis/scheduling.k8s.io/v1/priorityclasses", "high", value=9)
pod("urgent", "alone", priorityClassName="high")
s.wait("and makes way for a more important one", lambda: s.get(PODS, "two", "metadata", "deletionTimestamp"))
s.delete(PODS, "two")
s.wait("which gets the volume", lambda: node_of("urgent") == "b")

make(CSI_NODES, "b", spec={"drivers": [{"name": DRIVER, "nodeID": "b", "allocatable": {"count": 1}}]})
pod("more", "more")
claim("more")
volume("more", node="b")
waits("more", "1 node(s) exceed max volume count")
s.delete(CSI_NODES, "b")
s.wait("until the limit is gone", lambda: node_of("more") == "b")

target = {"volumes": [{"name": "v", "iscsi": {"targetPortal": "192.0.2.1", "iqn": "iqn.2026-01.com.example:a", "lun": 0}}]}
pod("writer", nodeName="a", **target)
pod("rival", nodeSelector={"box": "a"}, **target)
waits("rival", "1 node(s) had no available disk")
volume("lun", "san", csi=None, iscsi=target["volumes"][0]["iscsi"])
claim("lun", "san")
pod("before", "lun", nodeName="a")
s.must("DELETE", PODS + "/before")
pod("after", "lun", nodeSelector={"box": "b"})
waits("after", "ReadWriteOnce volume that another node has")
s.delete(PODS, "before")
s.wait("an iSCSI disk moves when its last pod is gone", lambda: node_of("after") == "b")

make(CLASSES, "by-hand", provisioner="kubernetes.io/no-provisioner", volumeBindingMode="WaitForFirstConsumer")
local = ["local-%d" % i for i in range(6)]
for name in local:
    claim(name, "by-hand")
    pod(name, name)
    pod(name + "-too", name)
waits("local-0", "3 node(s) didn't find available persistent volumes to bind")
for i, node in enumerate("abcabc"):
    volume(node + str(i), "by-hand", node)
s.wait("twelve pods share six local volumes", lambda: all(node_of(name) and node_of(name + "-too") for name in local))
check(all(node_of(name) == node_of(name + "-too") == s.get(CLAIMS, name, "spec", "volumeName")[0] for name in local), "each where its own lies")

make(DRIVERS, DRIVER, spec={"storageCapacity": True, "attachRequired": False})
make(CLASSES, "late", provisioner=DRIVER, volumeBindingMode="WaitForFirstConsumer")
uid = claim("late", "late")["metadata"]["uid"]
s.wait("a claim waits for its pod", lambda: told("late", "WaitForFirstConsumer"))
pod("placed", "placed", nodeName="a")
claim("placed", "late")
s.wait("and says so if that has passed the scheduler by", lambda: "nodeSelector" in str(told("placed", "FailedBinding")))
impatient = [{"operator": "Exists", "effect": "NoExecute", "tolerationSeconds": 0}]
pod("late", "late", tolerations=impatient)
waits("late", "3 node(s) did not have enough free storage")
make(CAPACITIES, "a", storageClassName="late", capacity="9Gi", nodeTopology={"matchLabels": {"box": "a"}})
s.wait("the provisioner is asked for a volume where it has room", lambda: (noted("late", SELECTED), noted("late", PROVISIONER)) == ("a", DRIVER))
s.delete(CAPACITIES, "a")
make(CAPACITIES, "c", storageClassName="late", capacity="9Gi", nodeTopology={"matchLabels": {"box": "c"}})


def refuse_a():
    node = noted("late", SELECTED)
    if node == "a":
        s.patch(CLAIMS, "late", metadata={"annotations": {SELECTED: None}})
    return node


s.wait("where it gives up, another node is chosen", lambda: refuse_a() == "c")
check(not node_of("late"), "the pod is not bound before its claim")
volume("late", "late", "c", claimRef={"namespace": "default", "name": "late", "uid": uid})
s.wait("but after it", lambda: node_of("late") == "c")

pod("without", nodeName="c", tolerations=impatient)
set_ready("c", "False")
s.wait("a pod leaves a node that is lost", lambda: s.get(PODS, "without", "metadata", "deletionTimestamp"))
check(not s.get(PODS, "late", "metadata", "deletionTimestamp"), "but not one whose volume lies there")
done()
