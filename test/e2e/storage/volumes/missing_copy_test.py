#!/usr/bin/env python3
"""A replicated claim reports that it has no copy, according to what its node has last reported (docs/edge/node-replacement.md)."""
import base64
import hashlib

from lib import Server, check, done

CLAIM = "/api/v1/namespaces/default/persistentvolumeclaims/data"
TERMS = {"accessModes": ["ReadWriteOnce"], "storageClassName": "replicated"}
BEHIND = "behind since 2026-03-02T09:14:07Z: "

DIGEST = base64.urlsafe_b64encode(hashlib.sha256(b"/storage/pvc-1_default_data").digest()).decode()[:8]

s = Server("--node-monitor-grace-period=1h")
s.must("POST", "/api/v1/nodes", {"metadata": {"name": "office", "annotations": {"skerry.io/swap": "1"}}})
s.must("POST", "/api/v1/nodes", {"metadata": {"name": "till"}})
s.must("POST", "/api/v1/persistentvolumes", {
    "metadata": {"name": "pvc-1", "annotations": {"skerry.io/local-path-node": "till", "skerry.io/replicated": "true"}},
    "spec": {**TERMS, "capacity": {"storage": "16Mi"}, "local": {"path": "/storage/pvc-1_default_data"}, "nodeAffinity": {"required": {
        "nodeSelectorTerms": [{"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "In", "values": ["till"]}]}]}}}})
s.must("POST", CLAIM.removesuffix("/data"), {"metadata": {"name": "data"}, "spec": {**TERMS, "volumeName": "pvc-1", "resources": {"requests": {"storage": "16Mi"}}}})


def reasons():
    return [c["reason"] for c in s.must("GET", CLAIM)["status"].get("conditions", []) if c["type"] == "NotReplicated"]


for annotations, expected in [
        ({}, ["NotEnabled"]),
        ({"skerry.io/swap": "1"}, ["NotCopiedYet"]),
        ({"skerry.io/estate": "kept by office"}, []),
        ({"skerry.io/estate": BEHIND + "volumes of namespace default: claim data: no space"}, ["CopyFailed"]),
        ({"skerry.io/estate": BEHIND + "volumes of namespace other: claim data: no space"}, []),
        ({"skerry.io/estate": BEHIND + "no keeper answers"}, ["CopyFailed"]),
        ({"skerry.io/estate": BEHIND + "images: no space"}, []),
        ({"skerry.io/copied-volumes": "another1"}, ["CopyFailed"]),
        ({"skerry.io/estate": "kept by office"}, ["NotCopiedYet"]),
        ({"skerry.io/swap": None}, ["NotEnabled"]),
        ({"skerry.io/swap": "1", "skerry.io/copied-volumes": "another1," + DIGEST}, [])]:
    s.patch("/api/v1/nodes/till", {"metadata": {"annotations": annotations}})
    s.until(f"{annotations} gives {expected}", lambda: reasons() == expected)

OFFICE, VOLUME = "/api/v1/nodes/office", "/api/v1/persistentvolumes/pvc-1"
s.must("POST", "/apis/storage.k8s.io/v1/storageclasses", {
    "metadata": {"name": "replicated"}, "provisioner": "rancher.io/local-path", "parameters": {"skerry.io/replicated": "true"}})
for path, patch, expected in [
        (OFFICE + "/status", {"status": {"conditions": [{"type": "Ready", "status": "Unknown"}]}}, ["PeersUnavailable"]),
        (OFFICE + "/status", {"status": {"conditions": [{"type": "Ready", "status": "True"}]}}, []),
        (OFFICE, {"metadata": {"annotations": {"skerry.io/swap": None}}}, ["PeersUnavailable"]),
        (VOLUME, {"metadata": {"annotations": {"skerry.io/local-path-node": "deleted"}}}, ["NodeMissing"]),
        (VOLUME, {"metadata": {"annotations": {"skerry.io/replicated": None}}}, ["NotAnnotated"]),
        (VOLUME, {"metadata": {"annotations": {"skerry.io/local-path-node": None}}}, ["NotProvisioned"])]:
    s.patch(path, patch)
    s.until(f"{patch} gives {expected}", lambda: reasons() == expected)
s.until("each is also a Warning", lambda: "has no copy" in s.kubectl("get", "events", "--field-selector", "type=Warning,reason=NotReplicated"))
check(s.must("GET", "/api/v1/persistentvolumes/pvc-1")["metadata"]["annotations"].get("skerry.io/volume-created") == "true",
      "a volume without a state is assumed to exist on its node")

print("a node that was rolled back cannot clear its report")
s.account_token()
s.patch("/api/v1/nodes/till", {"metadata": {"annotations": {"skerry.io/reports-copies": "skerry://v2"}}})
s.patch("/api/v1/nodes/till/status", {"status": {"nodeInfo": {"containerRuntimeVersion": "skerry://v1"}}})
s.patch(CLAIM + "/status", {"status": {"conditions": [{"type": "FileSystemFailed", "status": "True", "reason": "FileSystemError",
                                                       "lastTransitionTime": "2026-01-01T00:00:00Z", "message": "it failed on node till. Wait"}]}})
s.must("POST", "/api/v1/namespaces/default/pods", {"metadata": {"name": "db"}, "spec": {
    "nodeName": "till", "containers": [{"name": "c", "image": "db"}], "volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": "data"}}]}})
check("FileSystemFailed" in str(s.must("GET", CLAIM)["status"]), "it stays while the pod waits")
s.patch("/api/v1/namespaces/default/pods/db/status", {"status": {"phase": "Running", "startTime": "2026-01-02T00:00:00Z"}})
s.until("the server clears it when a new pod runs", lambda: "FileSystemFailed" not in str(s.must("GET", CLAIM)["status"]))
done()
