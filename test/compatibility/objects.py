"""Reads every object of a cluster, and compares two such readings."""
import http.client
import itertools
import json
import time
from collections.abc import Iterator
from datetime import datetime
from typing import Any

from lib import Server, check, poll

Objects = dict[str, Any]  # By "GROUP/VERSION/RESOURCE/NAMESPACE/NAME".

# The API computes these on request, or serves them as a second view of the same stored objects.
NOT_STORED = ("v1/componentstatuses", "metrics.k8s.io/", "events.k8s.io/")
EVENT_LIFETIME_SECONDS = 3600
SCHEMA = "spec.versions.schema.openAPIV3Schema.properties."

# Fields that a running cluster updates, by prefix of the object's key. They may differ only if the object has a later revision.
UPDATED = {
    "": ["metadata.resourceVersion"],
    "apiextensions.k8s.io/v1/customresourcedefinitions/": ["status"],
    # Between builds of one version number, each installs its own schema of Skerry's CRDs. These are the differences from 31cf7654.
    "apiextensions.k8s.io/v1/customresourcedefinitions//applications.skerry.io": [
        "metadata.generation", "metadata.labels.skerry.io/built-in",
        *("spec.versions.schema.openAPIV3Schema.properties." + path for path in [
            "spec.properties.flux", "spec.properties.waitFor", "spec.properties.decryption.properties.namespace",
            "spec.properties.helm.properties.valuesFrom.items.properties.namespace",
            "spec.properties.helm.properties.integerValues", "status.properties.objects.items.properties.held",
            "status.properties.objects.items.properties.leaving", "status.properties.pruneToken.description",
            "spec.properties.manual", "spec.properties.include", "spec.properties.argoCD", "spec.properties.fleet", "status.properties.notes"])],
    "apiextensions.k8s.io/v1/customresourcedefinitions//sources.skerry.io": [
        "metadata.generation", "metadata.labels.skerry.io/built-in",
        *("spec.versions.schema.openAPIV3Schema.properties.spec.properties." + field for field in ["certSecretRef", "secretNamespace"])],
    "apiextensions.k8s.io/v1/customresourcedefinitions//fleets.skerry.io": [
        "metadata.generation", "metadata.labels.skerry.io/built-in",
        *(SCHEMA + field + ".description" for field in ["spec.properties.attempt", "status.properties.state"])],
    "apiextensions.k8s.io/v1/customresourcedefinitions//sites.skerry.io": [
        "metadata.generation", "metadata.labels.skerry.io/built-in",
        *(f"{SCHEMA}status.properties.{field}.description" for field in ["health", "since", "state"])],
    "apps/v1/statefulsets/": ["status"],
    "coordination.k8s.io/v1/leases/kube-": ["spec.renewTime"],
    "discovery.k8s.io/v1/endpointslices/default/kubernetes": ["endpoints", "metadata.generation", "metadata.annotations.skerry.io/servers"],
    "policy/v1/poddisruptionbudgets/": ["status"],
    "skerry.io/v1/": ["status"],
    "v1/configmaps/kube-system/site-status": ["data.link"],
    "v1/endpoints/default/kubernetes": ["subsets.addresses"],
    "v1/events/": ["count", "lastTimestamp"],
    "v1/nodes/": ["status"],
    "v1/persistentvolume": ["status.phase"],
    # A node's condition Initialized waits on the claim until a server of this version moves it to the volume.
    "v1/persistentvolumeclaims/": ["status.conditions", "metadata.managedFields.kubelet Update status"],
}
# A node writes the status of its pods as a whole, and one of 31cf7654 does not report these fields.
UPDATED_AT_NODE_ROLLBACK = {
    **UPDATED,
    "v1/pods/": ["status.resources", "status.containerStatuses.user", "status.containerStatuses.volumeMounts",
                 "metadata.managedFields.kubelet Update status.f:status.f:resources"],
}
# Fields and permissions that 31cf7654 does not have. After a rollback it prunes them, even from objects that it has not written.
UNKNOWN_TO_LAST_RELEASE = {
    "apiextensions.k8s.io/v1/customresourcedefinitions//fleets.skerry.io": [
        SCHEMA + "status.properties.history", SCHEMA + "status.properties.sites.properties.unknown"],
    "apiextensions.k8s.io/v1/customresourcedefinitions//sites.skerry.io": [
        SCHEMA + "spec.properties.attempt",
        *(f"{SCHEMA}status.properties.{field}" for field in ["backups", "causes", "certificates", "excused", "moreCauses", "reported",
                                                             "nodes.items.properties.version", "revisionHealth", "versions"])],
    "apiextensions.k8s.io/v1/customresourcedefinitions//sources.skerry.io": [SCHEMA + "status.properties.history"],
    "rbac.authorization.k8s.io/v1/clusterroles/": [
        f"rules.{verb} {kind} *" for kind in ["skerry.io backupschedules", "snapshot.storage.k8s.io volumesnapshots"]
        for verb in ["create", "delete", "deletecollection", "get", "list", "patch", "update", "watch"]],
    "skerry.io/v1/sites/": ["status.reported", "status.revisionHealth", "metadata.managedFields.skerry-gitops Update status"],
    "skerry.io/v1/sources/": ["status.history"],
}


class Reader:
    """Sends many GET requests over one connection."""

    def __init__(self, server: Server) -> None:
        tls = server.dir + "/data/server/tls/client-admin"
        self._connection = http.client.HTTPSConnection(server.host, server.port, context=server.context((tls + ".crt", tls + ".key")), timeout=60)

    def get(self, path: str, accept: str = "application/json") -> Any:
        self._connection.request("GET", path, headers={"Accept": accept})
        response = self._connection.getresponse()
        body = response.read()
        if response.status != 200:
            raise RuntimeError(f"GET {path}: {response.status} {body[:500]!r}")
        return json.loads(body)

    def resources(self) -> Iterator[tuple[str, Any]]:
        """Yields (group version, discovery entry) for each resource and subresource."""
        for group_version in ["v1", *(version["groupVersion"] for group in self.get("/apis")["groups"] for version in group["versions"])]:
            for resource in self.get(api_path(group_version))["resources"]:
                yield group_version, resource


def api_path(group_version: str) -> str:
    return "/api/v1" if group_version == "v1" else "/apis/" + group_version


def read_all(server: Server) -> Objects:
    reader, objects = Reader(server), {}
    for group_version, resource in reader.resources():
        prefix = f"{group_version}/{resource['name']}"
        if "list" in resource["verbs"] and not prefix.startswith(NOT_STORED):
            for item in reader.get(f"{api_path(group_version)}/{resource['name']}")["items"]:
                # As clients do: a list of a built-in kind names the kind only once.
                item = {"apiVersion": group_version, "kind": resource["kind"], **item}
                objects[f"{prefix}/{item['metadata'].get('namespace', '')}/{item['metadata']['name']}"] = item
    return objects


def read_settled(server: Server) -> Objects:
    """Reads until two readings in a row agree, so that the controllers have finished with what was just created."""
    readings = [read_all(server)]

    def settled() -> bool:
        time.sleep(0.5)
        readings.append(read_all(server))
        return readings[-2].keys() == readings[-1].keys() and not differences(readings[-2], readings[-1])

    if not poll(settled):
        raise RuntimeError("the cluster keeps changing:\n" + "\n".join(differences(readings[-2], readings[-1])))
    return readings[-1]


def lost_values(before: Any, after: Any, path: str = "") -> Iterator[tuple[str, str]]:
    """Yields (path, description) for each value of `before` that `after` lacks. A later version may add fields."""
    if isinstance(before, dict) and isinstance(after, dict):
        for name, value in before.items():
            inner = f"{path}.{name}".lstrip(".")
            if name in after:
                yield from lost_values(value, after[name], inner)
            else:
                yield inner, "is missing"
    elif isinstance(before, list) and isinstance(after, list) and len(before) == len(after):
        for item_before, item_after in zip(before, after):
            yield from lost_values(item_before, item_after, path)
    elif before != after or isinstance(before, bool) != isinstance(after, bool):
        yield path, f"was {json.dumps(before)[:200]}, is {json.dumps(after)[:200]}"


def _has_expired(key: str, item: Any) -> bool:
    age = time.time() - datetime.fromisoformat(item["metadata"]["creationTimestamp"]).timestamp()
    return key.startswith("v1/events/") and age >= EVENT_LIFETIME_SECONDS


def _revision(item: Any) -> int:
    return int(item["metadata"].get("resourceVersion", 0))


def _as_sets(key: str, item: Any) -> Any:
    """Turns the lists that an update may extend or reorder into maps: field managers, and a ClusterRole's permissions."""
    managers = {f"{entry['manager']} {entry['operation']} {entry.get('subresource', '')}": entry.get("fieldsV1")
                for entry in item["metadata"].get("managedFields", [])}
    item = {**item, "metadata": {**item["metadata"], "managedFields": managers}}
    if "/clusterroles/" not in key:
        return item
    permissions = {" ".join(permission): True for rule in item.get("rules") or [] for permission in itertools.product(
        rule["verbs"], rule.get("apiGroups", ["-"]), rule.get("resources") or rule["nonResourceURLs"], rule.get("resourceNames", ["*"]))}
    return {**item, "rules": permissions}


def differences(before: Objects, after: Objects, may_differ: dict[str, list[str]] = UPDATED, rolled_back: bool = False) -> list[str]:
    found = []
    for key, item in before.items():
        if key not in after:
            if not _has_expired(key, item):
                found.append(f"{key} is missing")
            continue
        updated = _revision(after[key]) > _revision(item)
        allowed = tuple(field + "." for prefix, fields in may_differ.items() if updated and key.startswith(prefix) for field in fields)
        if rolled_back:
            allowed += tuple(field + "." for prefix, fields in UNKNOWN_TO_LAST_RELEASE.items() if key.startswith(prefix) for field in fields)
        pair = (_as_sets(key, item), _as_sets(key, after[key])) if updated else (item, after[key])
        found += [f"{key}: {path} {what}" for path, what in lost_values(*pair) if not (path + ".").startswith(allowed)]
    return found


def check_whole(what: str, before: Objects, server: Server, may_differ: dict[str, list[str]] = UPDATED, rolled_back: bool = False) -> None:
    """Checks that the server has every field of every object of `before`."""
    found = differences(before, read_all(server), may_differ, rolled_back)
    check(before and not found, f"{what}: all {len(before)} objects are intact" + "".join("\n        " + line for line in found[:40]))
