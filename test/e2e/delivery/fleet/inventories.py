"""Inventory reports for simulated sites."""
import gzip
import hashlib
import json
from collections.abc import Iterable
from typing import Any

INVENTORY = "/v1-skerry/hub/inventory"


def digest_of(image: str) -> str:
    return "sha256:" + hashlib.sha256(image.encode()).hexdigest()


def reported_pod(name: str, image: str, phase: str = "Running") -> dict[str, Any]:
    """With all the fields that a real site reports."""
    ready, app = phase == "Running", name.partition("-")[0]
    status = {"name": app, "ready": ready, "restartCount": 0, "imageID": image.rpartition(":")[0] + "@" + digest_of(image)}
    return {"metadata": {"name": name, "namespace": "shop", "creationTimestamp": "2026-01-02T03:04:05Z",
                         "labels": {"app": app, "pod-template-hash": "5d8f7c9b64"},
                         "ownerReferences": [{"kind": "ReplicaSet", "name": app + "-5d8f7c9b64"}]},
            "spec": {"nodeName": "node-1", "containers": [{"name": app, "image": image}]},
            "status": {"phase": phase, "podIP": "10.42.0.7", "containerStatuses": [status]},
            "summary": {"ready": ready, "containers": f"{int(ready)}/1", "status": phase, "restarts": 0}}


def full_report(objects: Iterable[tuple[str, dict[str, Any]]]) -> bytes:
    """`objects` are pairs of a resource and an object."""
    lines = [json.dumps({"version": "1"})] + [f"+{resource} {json.dumps(one)}" for resource, one in objects]
    return gzip.compress("\n".join(lines).encode(), 1)
