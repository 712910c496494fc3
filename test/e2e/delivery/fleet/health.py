"""Workloads and questions that the tests of a site's health share."""
import json
from typing import Any

from e2e.security.pods import shell


def deployment(name: str, script: str, strategy: str = "RollingUpdate", volumes: Any = (), **container: Any) -> str:
    """A Deployment of one pod, which needs no pod network."""
    labels = {"app": name}
    pod = {"terminationGracePeriodSeconds": 0, "hostNetwork": True, "tolerations": [{"operator": "Exists"}],
           "volumes": list(volumes), "containers": [shell(script, **container)]}  # type: ignore[no-untyped-call]
    return json.dumps({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": {
        "selector": {"matchLabels": labels}, "strategy": {"type": strategy}, "template": {"metadata": {"labels": labels}, "spec": pod}}})


def cause(status: dict[str, Any], reason: str) -> dict[str, Any]:
    """The first cause with that reason in a Site's status, or an empty one."""
    return next((one for one in status.get("causes", []) if one["reason"] == reason), {})
