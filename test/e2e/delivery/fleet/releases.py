"""Charts and questions for the tests of replaced sites.

The Jobs need no pod to complete, so the sites need no node. A Job that exists on a machine has run there."""
import json
from typing import Any

APPLICATIONS = "/apis/skerry.io/v1/namespaces/kube-system/applications"
POD = {"containers": [{"name": "main", "image": "none"}]}
SECRET = """apiVersion: v1
kind: Secret
metadata: {name: {{ .Release.Name }}, labels: {generated: "true"}}
stringData: {password: {{ randAlphaNum 16 | quote }} }
"""


def manifest(api_version: str, kind: str, name: str, hook: str = "", **spec: Any) -> dict[str, Any]:
    return {"apiVersion": api_version, "kind": kind, "metadata": {"name": name, "annotations": {"helm.sh/hook": hook} if hook else {}},
            **({"spec": spec} if spec else {})}


def job(name: str, hook: str = "", **spec: Any) -> dict[str, Any]:
    return manifest("batch/v1", "Job", name, hook, completions=0, template={"spec": {"restartPolicy": "Never", **POD}}, **spec)


def documents(*objects: dict[str, Any]) -> str:
    return "\n---\n".join(json.dumps(one) for one in objects)


def chart(name: str, version: str = "1") -> dict[str, str]:
    labels = {"app": name}
    workload = manifest("apps/v1", "Deployment", name, replicas=0, selector={"matchLabels": labels},
                        template={"metadata": {"labels": {**labels, "version": version}}, "spec": POD})
    secret = SECRET + "---\n" + documents(manifest("v1", "Secret", name + "-keys") | {"stringData": {"key" + version: "a"}},
                                          manifest("v1", "Secret", name + "-v" + version))
    return {name + "/Chart.yaml": json.dumps({"apiVersion": "v2", "name": name, "version": version + ".0.0"}),
            name + "/templates/secret.yaml": "" if name == "hub" else secret,  # Without it, the hub can render the chart.
            name + "/templates/all.yaml": documents(
                workload, manifest("v1", "ServiceAccount", name, "pre-install"), job(name + "-install", "post-install"),
                job(name + "-upgrade", "pre-upgrade"), job(name + "-once"))}


def items(site: Any, path: str) -> dict[str, Any]:
    return {one["metadata"]["name"]: one for one in site.must("GET", path)["items"]}


def jobs(site: Any, ns: str = "shop") -> set[str]:
    return set(items(site, f"/apis/batch/v1/namespaces/{ns}/jobs"))


def passwords(site: Any) -> dict[str, Any]:
    return {name: one["data"] for name, one in items(site, "/api/v1/secrets?labelSelector=generated").items()}


def is_undecided(site: Any, application: str) -> bool:
    return "RestoreUndecided" in json.dumps(items(site, APPLICATIONS).get(application))


def is_synced(site: Any, application: str) -> bool:
    return bool(items(site, APPLICATIONS).get(application, {}).get("status", {}).get("phase") == "Synced")


def decide(site: Any, application: str, choice: str) -> None:
    site.patch(f"{APPLICATIONS}/{application}", {"metadata": {"annotations": {"skerry.io/install-hooks": choice}}})


def await_backup(site: Any, until: Any) -> None:
    """Waits for a backup of `shop` that has begun after this call."""
    def last() -> Any:
        return site.must("GET", "/apis/skerry.io/v1/namespaces/shop/backupschedules/nightly").get("status", {}).get("lastScheduleTime")
    for _ in range(2):
        before = last()
        until("a backup is made", lambda before=before: last() != before)
