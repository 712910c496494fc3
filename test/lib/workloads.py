"""Deployments of the test image in the namespace `default`, and what became of them."""
from typing import Any

from .server import Server

CORE = "/api/v1/namespaces/default/"
APPS = "/apis/apps/v1/namespaces/default/"
Object = dict[str, Any]


def workload(name: str, script: str = "exec sleep 9999", replicas: int | None = 1, annotations: Object | None = None,
             pod: Object | None = None, **container: object) -> Object:
    """The body of a Deployment or StatefulSet, or without `replicas` of a DaemonSet. `pod` is added to the pod's spec."""
    shell: Object = {"name": "c", "image": "skerry.local/busybox:1", "command": ["sh", "-c", script], **container}
    return {"metadata": {"name": name, "annotations": annotations}, "spec": {
        **({} if replicas is None else {"replicas": replicas}), "selector": {"matchLabels": {"app": name}},
        "template": {"metadata": {"labels": {"app": name}},
                     "spec": {"terminationGracePeriodSeconds": 1, "containers": [shell], **(pod or {})}}}}


def conditions(api_object: Object) -> dict[str, Object]:
    return {condition["type"]: condition for condition in api_object.get("status", {}).get("conditions", [])}


def ready_pods(server: Server, name: str) -> list[Object]:
    pods = server.must("GET", CORE + "pods?labelSelector=app=" + name)["items"]
    return [pod for pod in pods if "deletionTimestamp" not in pod["metadata"] and conditions(pod).get("Ready", {}).get("status") == "True"]


def replicas_of(server: Server, name: str) -> int:
    return int(server.must("GET", APPS + "deployments/" + name)["spec"]["replicas"])


def events(server: Server, reason: str) -> list[str]:
    """Each is the object's name, a colon and the message."""
    found = server.must("GET", CORE + "events?fieldSelector=reason=" + reason)["items"]
    return [f"{event['involvedObject']['name']}: {event['message']}" for event in found]
