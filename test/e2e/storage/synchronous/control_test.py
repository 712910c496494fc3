#!/usr/bin/env python3
"""The server's side of synchronous volumes. The server has no node: the test plays the nodes, with their certificates."""
import json
import re
import time

from lib import SKERRY, Server, check, done, sh

PODS, CLAIMS, EVENTS = ("/api/v1/namespaces/default/" + kind for kind in ("pods", "persistentvolumeclaims", "events"))
VOLUMES, NODES, CLASSES = "/api/v1/persistentvolumes", "/api/v1/nodes", "/apis/storage.k8s.io/v1/storageclasses"
SETS, JOBS = "/apis/apps/v1/namespaces/default/statefulsets", "/apis/batch/v1/namespaces/default/jobs"
SNAPSHOTS = "/apis/snapshot.storage.k8s.io/v1/"
DRIVER, RECORD, CAPABLE, HAS_COPY = "synchronous.skerry.io", "skerry.io/replication", "skerry.io/synchronous-volumes", "copy.skerry.io/"
MERGE = {"Content-Type": "application/merge-patch+json"}

s = Server("--node-monitor-grace-period", "1h")
s.account_token()
certificates = {}


def get(kind, name, *keys):
    """Returns None if the object or a key is missing."""
    code, value = s.admin("GET", kind + "/" + name)
    assert code in (200, 404), value
    for key in keys:
        value = value.get(key) if isinstance(value, dict) else None
    return value if code == 200 else None


def as_node(node, path, patch):
    return s.call("PATCH", path, json.dumps(patch), cert=certificates[node], headers=MERGE)


def set_ready(node, status):
    s.patch(f"{NODES}/{node}/status", {"status": {"conditions": [{"type": "Ready", "status": status}]}})


def add_node(name, address, capable=True):
    certificates[name] = s.join(name)[2]
    room = {"cpu": "4", "memory": "8Gi", "pods": "110"}
    s.must("POST", NODES, {"metadata": {"name": name, "labels": {"name": name}}})
    s.patch(f"{NODES}/{name}/status", {"status": {"capacity": room, "allocatable": room, "addresses": [{"type": "InternalIP", "address": address}]}})
    set_ready(name, "True")
    s.until(f"node {name} takes pods", lambda: not get(NODES, name, "spec", "taints"))
    if capable:
        make_capable(name)


def make_capable(node):
    check(as_node(node, f"{NODES}/{node}", {"metadata": {"annotations": {CAPABLE: "true"}}})[0] == 200, f"node {node} declares itself capable")


def make_class(name, policy="Delete", **parameters):
    s.must("POST", CLASSES, {"metadata": {"name": name}, "provisioner": DRIVER, "volumeBindingMode": "WaitForFirstConsumer",
                             "reclaimPolicy": policy, "parameters": parameters})


def make_claim(name, of_class="synchronous", size="1Gi", **spec):
    s.must("POST", CLAIMS, {"metadata": {"name": name}, "spec": {
        "storageClassName": of_class, "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": size}}, **spec}})


def pod_spec(claim, **spec):
    return {"containers": [{"name": "c", "image": "none"}], "volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": claim}}], **spec}


def make_pod(name, claim, **spec):
    s.must("POST", PODS, {"metadata": {"name": name}, "spec": pod_spec(claim, **spec)})


def delete(kind, name):
    s.must("DELETE", f"{kind}/{name}?gracePeriodSeconds=0")


def node_of(pod):
    return get(PODS, pod, "spec", "nodeName")


def pods_of(app):
    return s.must("GET", f"{PODS}?labelSelector=app={app}")["items"]


def nodes_of(app):
    return [pod["spec"].get("nodeName") for pod in pods_of(app)]


def condition(kind, name, which):
    return next((c for c in get(kind, name, "status", "conditions") or [] if c["type"] == which), {})


def waits(pod, why):
    s.until(f"pod {pod} waits: {why}", lambda: why in condition(PODS, pod, "PodScheduled").get("message", ""))


def has_event(name, reason, text=""):
    s.until(f"{name} has the event {reason}: {text}", lambda: any(
        text in event["message"] for event in s.must("GET", f"{EVENTS}?fieldSelector=involvedObject.name={name},reason={reason}")["items"]))


def reports(claim, reason, text):
    s.until(f"claim {claim} reports {reason}: {text}",
            lambda: (now := condition(CLAIMS, claim, "Replicated")).get("reason") == reason and text in now["message"])


def entry(record, node):
    return next(c for c in record["copies"] if c["node"] == node)


class Volume:
    def __init__(self, claim):
        self.name = s.until(f"claim {claim} is bound", lambda: get(CLAIMS, claim, "status", "phase") == "Bound" and get(CLAIMS, claim, "spec", "volumeName"))
        self.path = f"{VOLUMES}/{self.name}"

    def record(self):
        return json.loads(get(VOLUMES, self.name, "metadata", "annotations", RECORD))

    def nodes(self):
        return {c["node"] for c in self.record()["copies"]}

    def annotated_nodes(self):
        return {n["metadata"]["name"] for n in s.must("GET", NODES)["items"] if n["metadata"].get("annotations", {}).get(HAS_COPY + self.name) == "true"}

    def attempt(self, node, change):
        """Writes the record as a node does. It starts again if the server has written the volume in between."""
        while True:
            metadata = get(VOLUMES, self.name, "metadata")
            record = json.loads(metadata["annotations"][RECORD])
            record["version"] += 1
            change(record)
            code, answer = as_node(node, self.path, {"metadata": {"resourceVersion": metadata["resourceVersion"], "annotations": {RECORD: json.dumps(record)}}})
            if code != 409:
                return code, answer

    def write(self, node, change):
        code, answer = self.attempt(node, change)
        assert code == 200, answer

    def lead(self, primary, in_sync, attached=True):
        def change(record):
            record.update(term=record["term"] + 1, primary=primary, attached=attached, formatted=True)
            for one in record["copies"]:
                one.update(id="id-" + one["node"], inSync=one["node"] in in_sync)
        self.write(primary, change)

    def finish_removal(self, node):
        self.write(node, lambda record: record["copies"].remove(entry(record, node)))


def status_command(*flags):
    return sh(SKERRY, "status", "--data-dir", s.dir + "/data", *flags, check=False).stdout


def volume_findings():
    return [f["reason"] for f in json.loads(status_command("-o", "json"))["cluster"]["findings"] if f["reason"].startswith("Volume")]


print("provisioning")
of_class = s.until("the class exists", lambda: get(CLASSES, "synchronous"))
check(of_class["allowVolumeExpansion"] and not of_class["metadata"].get("annotations"), "it is expandable and not the default")
add_node("a", "10.1.1.1", capable=False)
make_claim("data")
s.must("POST", SETS, {"metadata": {"name": "db"}, "spec": {"selector": {"matchLabels": {"app": "db"}}, "template": {
    "metadata": {"labels": {"app": "db"}, "annotations": {"skerry.io/autonomy": "keep"}}, "spec": pod_spec("data")}}})
waits("db-0", "cannot hold synchronous volumes")
make_capable("a")
data = Volume("data")
s.until("the pod is scheduled once its node is capable", lambda: node_of("db-0") == "a")
spec = get(VOLUMES, data.name, "spec")
check(spec["csi"] == {"driver": DRIVER, "volumeHandle": data.name} and "nodeAffinity" not in spec, "the volume names the driver and no node")
check(data.record()["version"] == 1 and data.nodes() == {"a"}, "it has one copy, as there is one node")
add_node("far", "10.2.2.2")
add_node("plain", "10.1.1.9", capable=False)
add_node("b", "10.1.1.2")
add_node("c", "10.1.1.3")
s.until("capable nodes on the LAN get copies, and their Nodes say so", lambda: data.nodes() == data.annotated_nodes() == set("abc"))
reports("data", "Pending", "a Pending, b Pending, c Pending")

make_class("four", copies="4")
for name, fields, why in [("many", {"accessModes": ["ReadWriteMany"]}, "not ReadWriteMany"), ("huge", {"size": "5Ti"}, "at most 4Ti"),
                          ("four", {"of_class": "four"}, 'copies must be "2" or "3", not "4"')]:
    make_claim(name, **fields)
    make_pod(name, name)
    has_event(name, "ProvisioningFailed", why)
    delete(PODS, name)
    delete(CLAIMS, name)

print("authorization")
check(s.call("GET", data.path, cert=certificates["b"])[0] == 200, "a node with a copy and no pod reads the volume")
watch = f"{VOLUMES}?watch=1&timeoutSeconds=1&fieldSelector=metadata.name={data.name}"
check(b'"ADDED"' in s.call("GET", watch, cert=certificates["b"], raw=True)[1], "and watches it by name")
check([s.call("GET", path, cert=certificates["far"])[0] for path in (data.path, watch)] == [403, 403], "another node can do neither")
check(s.call("GET", VOLUMES, cert=certificates["b"])[0] == 403, "a node cannot list volumes")
check(s.call("DELETE", data.path, cert=certificates["b"])[0] == 403, "or delete one")
before = data.record()
for node, change, why in [
        ("far", lambda r: r.update(term=1), "cannot patch"),
        ("b", lambda r: r.update(term=1, version=r["version"] - 1), "needs a version above"),
        ("b", lambda r: r.update(primary="b"), "the primary has no copy that is in sync"),
        ("b", lambda r: r["copies"].append({"node": "far"}), 'add a copy on node "far"'),
        ("b", lambda r: r["copies"].remove(entry(r, "c")), 'remove the copy on node "c"'),
        ("b", lambda r: r["copies"].remove(entry(r, "b")), 'remove the copy on node "b"'),
        ("b", lambda r: entry(r, "c").update(removing=True), 'whether the copy on node "c" is removed')]:
    code, answer = data.attempt(node, change)
    check(code == 403 and why in answer["message"], f"node {node} is refused: {why}")
for patch in [{"spec": {"persistentVolumeReclaimPolicy": "Retain"}}, {"metadata": {"finalizers": None}}, {"metadata": {"annotations": {"x": "y"}}}]:
    code, answer = as_node("b", data.path, patch)
    check(code == 403 and "anything but the annotation" in answer["message"], f"a node cannot patch {patch}")
for text in ["{", None, json.dumps({**before, "term": 5})]:
    check(s.admin("PATCH", data.path, json.dumps({"metadata": {"annotations": {RECORD: text}}}), headers=MERGE)[0] == 403,
          f"an administrator cannot store the record {text}")
for key, value in [(HAS_COPY + "other", "true"), (HAS_COPY + data.name, None)]:
    check(as_node("b", NODES + "/b", {"metadata": {"annotations": {key: value}}})[0] == 403, f"a node cannot set {key} to {value}")
check(data.record() == before, "none of this changed the record")

print("reporting")
data.lead("a", "abc")
reports("data", "InSync", "3 of 3 copies in sync: a InSync (primary), b InSync, c InSync")
check("a InSync (primary), b InSync, c InSync" in s.kubectl("describe", "pvc", "data"), "kubectl describe shows the copies")
check(not s.must("GET", "/apis/storage.k8s.io/v1/volumeattachments")["items"], "the volume has no VolumeAttachment")
check("Volume default/data: 3 of 3 copies in sync: a InSync" in status_command() and not volume_findings(), "so does skerry status, without a finding")
gauge = f'skerry_volume_copies{{namespace="default",persistentvolumeclaim="data",persistentvolume="{data.name}",state="InSync"}} 3'
check(gauge.encode() in s.admin("GET", "/metrics", raw=True)[1], "and so does the gauge")
revisions = [get(kind, name, "metadata", "resourceVersion") for kind, name in [(CLAIMS, "data"), (VOLUMES, data.name)]]
s.patch(NODES + "/b", {"metadata": {"labels": {"unrelated": "change"}}})
time.sleep(1)
check(revisions == [get(kind, name, "metadata", "resourceVersion") for kind, name in [(CLAIMS, "data"), (VOLUMES, data.name)]], "nothing is written without a change")

print("failover")
make_pod("bare", "data")
s.until("a second pod joins the first on the primary", lambda: node_of("bare") == "a")
s.must("POST", JOBS, {"metadata": {"name": "job"}, "spec": {"template": {"metadata": {"labels": {"app": "job"}}, "spec": pod_spec("data", restartPolicy="Never")},
                                                         "podFailurePolicy": {"rules": [{"action": "Ignore", "onPodConditions": [{"type": "DisruptionTarget"}]}]}}})
s.must("POST", SETS, {"metadata": {"name": "pinned"}, "spec": {"selector": {"matchLabels": {"app": "pinned"}}, "template": {
    "metadata": {"labels": {"app": "pinned"}}, "spec": pod_spec("data", nodeName="a")}}})
s.until("so do a Job's pod and one that names the node", lambda: nodes_of("job") == nodes_of("pinned") == ["a"])
started = time.monotonic()
data.lead("c", "bc", attached=False)
s.until("the StatefulSet's pod moves to the new primary", lambda: node_of("db-0") == "c")
print(f"that took {time.monotonic() - started:.2f} s")
has_event("db-0", "VolumeFailover", "node a has no in-sync copy")
has_event("data", "VolumeFailover", "db-0")
has_event("bare", "VolumeFailoverBlocked", "no controller")
check(node_of("bare") == "a", "a pod without a controller stays")
has_event("pinned-0", "VolumeFailoverBlocked", "no other node")
s.until("the Job's pod is replaced on the new primary", lambda: nodes_of("job") == ["c"])
check(not get(JOBS, "job", "status", "failed"), "its failure policy sees a disruption")
s.must("DELETE", JOBS + "/job?propagationPolicy=Background")
s.until("the Job's pod is being deleted", lambda: all("deletionTimestamp" in pod["metadata"] for pod in pods_of("job")))
for pod in pods_of("job"):
    delete(PODS, pod["metadata"]["name"])
s.must("DELETE", SETS + "/pinned")
s.must("DELETE", PODS + "/bare")
s.until("fenced pods that are deleted do not wait for their node", lambda: not get(PODS, "bare") and not pods_of("pinned") and not pods_of("job"))
reports("data", "Degraded", "a OutOfSync")
has_event("data", "Degraded", "2 of 3")
check(condition(CLAIMS, "data", "Degraded") and not condition(CLAIMS, "data", "LastCopy"), "the claim is Degraded")

s.patch(SETS + "/db", {"spec": {"replicas": 0}})
s.until("the pod is being deleted", lambda: get(PODS, "db-0", "metadata", "deletionTimestamp"))
delete(PODS, "db-0")
make_pod("picky", "data", nodeSelector={"name": "a"})
waits("picky", "no in-sync copy")
data.lead("c", "abc")
s.until("a waiting pod is scheduled when its node is in sync", lambda: node_of("picky") == "a")
delete(PODS, "picky")
set_ready("c", "False")
s.until("a primary that is not ready and has no pod is revoked", lambda: (r := data.record())["primary"] == "" and not r["attached"])
reports("data", "Degraded", "c Offline")
set_ready("c", "True")

print("expansion")
s.patch(CLAIMS + "/data", {"spec": {"resources": {"requests": {"storage": "2Gi"}}}})
s.until("the volume grows with its claim", lambda: get(VOLUMES, data.name, "spec", "capacity", "storage") == "2Gi")
check(condition(CLAIMS, "data", "FileSystemResizePending"), "the claim waits for the node")
s.patch(CLAIMS + "/data", {"spec": {"resources": {"requests": {"storage": "5Ti"}}}})
has_event("data", "VolumeResizeFailed", "at most 4Ti")
check(get(VOLUMES, data.name, "spec", "capacity", "storage") == "2Gi", "it does not grow beyond the limit")

print("the last copy, and its loss")
data.lead("a", "a")
reports("data", "LastCopy", "1 of 3")
has_event("data", "LastCopy")
check(volume_findings() == ["VolumeLastCopy"], "the last copy is a finding of skerry status")
data.write("a", lambda r: entry(r, "a").update(problem="its data is missing \x1b[2J"))
reports("data", "NoCopy", "a Failed (primary) (its data is missing ?[2J)")
lost = condition(CLAIMS, "data", "DataUnavailable")
check(lost["reason"] == "DataLost" and "stale copy on node b" in lost["message"], "the claim says what accepting the loss would do")
before = data.record()
s.patch(CLAIMS + "/data", {"metadata": {"annotations": {"skerry.io/accept-data-loss": "true"}}})
time.sleep(1)
check(data.record() == before, "an annotation that does not name this loss has no effect")
s.kubectl(*re.search("`kubectl (.*?)`", lost["message"])[1].split())
s.until("the command in the message ends the condition", lambda: not condition(CLAIMS, "data", "DataUnavailable"))
after = data.record()
check([c["node"] for c in after["copies"] if c["inSync"]] == ["b"] and after["primary"] == "" and after["formatted"] and
      (after["term"], after["lineage"]) == (before["term"] + 1, before["lineage"] + 1), "the stale copy is in sync, in a new term and lineage")

print("a volume from a snapshot")
HANDLE = "c:/storage/snapshots/snapshot-1"
content = s.must("POST", SNAPSHOTS + "volumesnapshotcontents", {
    "apiVersion": "snapshot.storage.k8s.io/v1", "kind": "VolumeSnapshotContent", "metadata": {"name": "monday"},
    "spec": {"driver": DRIVER, "deletionPolicy": "Retain", "source": {"snapshotHandle": HANDLE}, "volumeSnapshotRef": {"namespace": "default", "name": "monday"}}})
s.must("POST", SNAPSHOTS + "namespaces/default/volumesnapshots", {
    "apiVersion": "snapshot.storage.k8s.io/v1", "kind": "VolumeSnapshot", "metadata": {"name": "monday"}, "spec": {"source": {"volumeSnapshotContentName": "monday"}}})
key = ".snapshots.skerry.io/" + content["metadata"]["uid"]
s.until("the snapshot's node is asked about it", lambda: get(NODES, "c", "metadata", "annotations", "request" + key))
as_node("c", NODES + "/c", {"metadata": {"annotations": {"answer" + key: json.dumps({"action": "check", "done": True, "takenNs": 1, "bytes": 1 << 20})}}})
make_claim("clone", dataSource={"apiGroup": "snapshot.storage.k8s.io", "kind": "VolumeSnapshot", "name": "monday"})
make_pod("clone", "clone")
clone = Volume("clone")
s.until("the first pod runs where the snapshot is", lambda: node_of("clone") == "c")
check(clone.nodes() == {"c"} and get(VOLUMES, clone.name, "metadata", "annotations", "skerry.io/source-snapshot") == HANDLE,
      "only that node has a copy, and the volume names its source")
clone.lead("c", "c")
s.until("the other copies are added once it is filled", lambda: clone.nodes() == set("abc"))
delete(PODS, "clone")
delete(CLAIMS, "clone")
s.until("its copies are to be removed with its claim", lambda: all(c.get("removing") for c in clone.record()["copies"]))
for node in "abc":
    clone.finish_removal(node)

print("replacement")
make_class("pair", "Retain", copies="2", replaceAfter="2s")
make_claim("kept", "pair")
make_pod("kept", "kept", nodeSelector={"name": "a"})
kept = Volume("kept")
check(kept.nodes() == set("ab"), "the parameter copies is honoured")
kept.lead("a", "a")
started = time.monotonic()
kept.write("b", lambda r: entry(r, "b").update(problem="the disk is full"))
s.until("a spare node replaces a failed copy", lambda: kept.nodes() == set("abc") and entry(kept.record(), "b").get("removing"))
check(time.monotonic() - started >= 2, "but not before replaceAfter")
kept.finish_removal("b")
s.until("the old node's annotation is removed", lambda: kept.annotated_nodes() == set("ac"))
delete(NODES, "c")
s.until("the copies of a deleted node are dropped or replaced", lambda: kept.nodes() == data.nodes() == set("ab"))

print("deletion")
s.until("the pod is scheduled", lambda: node_of("kept"))
delete(PODS, "kept")
before = kept.record()
delete(CLAIMS, "kept")
s.until("a retained volume is released", lambda: get(VOLUMES, kept.name, "status", "phase") == "Released")
make_pod("user", "data")
s.until("a pod goes to the only copy that is in sync", lambda: node_of("user") == "b")
delete(CLAIMS, "data")
s.patch(CLAIMS + "/data", {"metadata": {"finalizers": None}})
s.until("a claim whose finalizer was removed releases its volume", lambda: get(VOLUMES, data.name, "status", "phase") == "Released")
time.sleep(1)
check(not any(c.get("removing") for c in data.record()["copies"]), "the copies stay while a pod uses them")
delete(PODS, "user")
s.until("then all are to be removed", lambda: all(c.get("removing") for c in data.record()["copies"]))
data.finish_removal("a")
check(get(VOLUMES, data.name), "the volume stays until the last node has deleted its data")
data.finish_removal("b")
s.until("then it is gone, and so are the annotations", lambda: not get(VOLUMES, data.name) and not data.annotated_nodes())
check(kept.record() == before, "the retained volume has kept its copies")
delete(VOLUMES, kept.name)
s.until("an administrator can delete it", lambda: not get(VOLUMES, kept.name))
done()
