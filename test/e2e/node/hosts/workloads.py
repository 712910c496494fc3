"""Pods for the tests of this directory."""
from typing import Any

from lib import Server

CORE = "/api/v1/namespaces/default/"
PODS = CORE + "pods/"


def create(server: Server, name: str, script: str = "exec sleep 3600", container: dict[str, Any] | None = None,
           annotations: dict[str, str] | None = None, **spec: Any) -> None:
    server.until("there is a service account", lambda: server.admin("GET", CORE + "serviceaccounts/default")[0] == 200)
    only = {"name": "c", "image": "skerry.local/busybox:1", "command": ["sh", "-c", script], **(container or {})}
    server.must("POST", PODS, {"metadata": {"name": name, "labels": {"app": name}, "annotations": annotations or {}},
                               "spec": {"terminationGracePeriodSeconds": 1, "containers": [only], **spec}})


def state(server: Server, name: str) -> Any:
    return server.must("GET", PODS + name)["status"].get("containerStatuses", [{"state": {}}])[0]


def start(server: Server, name: str, *arguments: Any, **options: Any) -> None:
    create(server, name, *arguments, **options)
    server.until(f"pod {name} runs", lambda: "running" in state(server, name)["state"])


def delete(server: Server, name: str) -> None:
    server.must("DELETE", PODS + name)
    server.until(f"pod {name} is gone", lambda: server.admin("GET", PODS + name)[0] == 404)


def run(server: Server, name: str, script: str) -> str:
    return server.kubectl("exec", name, "--", "sh", "-c", script).strip()


def without_flag(server: Server, flag: str) -> None:
    at = server.argv.index(flag)
    del server.argv[at:at + 2]
