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
SCHEMA = "spec.versions.schema.openAPIV3Schema."
# Pairs of a pattern in a CRD and a later one that accepts all the same texts.
WIDENED_PATTERNS = [(r"^v?[0-9]+\.[0-9]+\.[0-9]+$", "^[0-9A-Za-z][0-9A-Za-z._+~-]*$")]

# Fields that a running cluster updates, by prefix of the object's key. They may differ only if the object has a later revision.
UPDATED = {
    "": ["metadata.resourceVersion"],
    "apiextensions.k8s.io/v1/customresourcedefinitions/": ["status"],
    "apps/v1/statefulsets/": ["status"],
    "coordination.k8s.io/v1/leases/kube-": ["spec.renewTime"],
    "discovery.k8s.io/v1/endpointslices/default/kubernetes": ["endpoints", "metadata.generation", "metadata.annotations.skerry.io/servers"],
    "policy/v1/poddisruptionbudgets/": ["status"],
    "rbac.authorization.k8s.io/v1/clusterroles//skerry:aggregate-to-": ["metadata.labels.skerry.io/version"],
    "skerry.io/v1/": ["status"],
    "skerry.io/v1/networkidentities/": ["metadata.generation"],  # The server adds the pod's service account.
    "v1/configmaps/kube-system/site-status": ["data.link"],
    "v1/endpoints/default/kubernetes": ["subsets.addresses"],
    "v1/events/": ["count", "lastTimestamp"],
    "v1/nodes/": ["status", "metadata.annotations.skerry.io/volumes-present"],
    "v1/persistentvolume": ["status.phase"],
}
# Heartbeats are kept in memory, so a crash can return these fields to an earlier revision.
VOLATILE = {
    "coordination.k8s.io/v1/leases/kube-": ["metadata.resourceVersion", "metadata.managedFields.time", "spec.renewTime"],
    "v1/nodes/": ["metadata.resourceVersion", "metadata.managedFields.time", "status.conditions.lastHeartbeatTime"],
}
# Fields that the last release does not have. After a rollback it drops them when it writes the object.
UNKNOWN_TO_LAST_RELEASE = {
    "skerry.io/v1/applications/": ["status.progress"],
    "skerry.io/v1/backupschedules/": ["status.lastVerifiedBackup", "status.lastVerifiedTime", "status.verificationError",
                                      "status.damagedBackups", "status.claimsLeftOut", "status.missingBackups", "status.lostBackup",
                                      "status.deferred", "status.unreachableSince", "status.pruneError", "status.partlyDeletedBackups"],
    "skerry.io/v1/fleets/": ["status.notes", "status.problem", "status.undelivered", "status.progress.roundId", "status.progress.completed",
                             "status.progress.restoredRevision"],
    "skerry.io/v1/networkidentities/": ["spec.serviceAccount"],
    "skerry.io/v1/sites/": ["status.causes.application", "status.causes.since", "status.claimsListed", "status.heldUntil",
                            "status.offer.beforeAt", "status.offer.roundId", "status.offer.backdated"],
    "skerry.io/v1/sources/": ["status.fetchedBy"],
    # It derives these roles from its own built-in CRDs.
    **{"rbac.authorization.k8s.io/v1/clusterroles//" + role: [
        f"rules.{verb} {kind} *" for kind in ("keda.sh scaledobjects", "autoscaling.k8s.io verticalpodautoscalers", "security.istio.io authorizationpolicies")
        for verb in ("get", "list", "watch", "create", "delete", "deletecollection", "patch", "update")]
       for role in ("admin", "edit", "view", "skerry:aggregate-to-")},
}
# Objects that the last release deletes, because it does not serve what they describe.
DELETED_BY_LAST_RELEASE = ("apiregistration.k8s.io/v1/apiservices//v1beta1.certificates.k8s.io",)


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
        # A node reports a volume's state with this condition, and the server then moves it to the volume.
        if any(condition["type"] == "Initialized" for key, item in readings[-1].items() if key.startswith("v1/persistentvolumeclaims/")
               for condition in item["status"].get("conditions", [])):
            return False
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


def _with_enum_as_set(schema: dict[str, Any]) -> dict[str, Any]:
    return {**schema, "enum": dict.fromkeys(map(json.dumps, schema["enum"]))} if isinstance(schema.get("enum"), list) else schema


def _as_sets(key: str, item: Any) -> Any:
    """Turns the lists that an update may extend or reorder into maps: field managers, the enums of Skerry's CRDs, and a ClusterRole's permissions."""
    managers = {f"{entry['manager']} {entry['operation']} {entry.get('subresource', '')}": entry.get("fieldsV1")
                for entry in item["metadata"].get("managedFields", [])}
    item = {**item, "metadata": {**item["metadata"], "managedFields": managers}}
    if key.endswith(".skerry.io"):
        return json.loads(json.dumps(item), object_hook=_with_enum_as_set)
    if "/clusterroles/" not in key:
        return item
    permissions = {" ".join(permission): True for rule in item.get("rules") or [] for permission in itertools.product(
        rule["verbs"], rule.get("apiGroups", ["-"]), rule.get("resources") or rule["nonResourceURLs"], rule.get("resourceNames", ["*"]))}
    return {**item, "rules": permissions}


def _is_new_schema(key: str, item: dict[str, Any], path: str, change: str, rolled_back: bool) -> bool:
    """Each build installs its own schemas of the built-in CRDs. They may differ in descriptions, and the later one may add fields."""
    is_built_in = key.endswith(".skerry.io") or "skerry.io/built-in" in item["metadata"].get("labels", {})
    if "/customresourcedefinitions/" not in key or not is_built_in:
        return False
    if path.startswith(SCHEMA):
        pairs = [pair[::-1] if rolled_back else pair for pair in WIDENED_PATTERNS]
        if any(change == f"was {json.dumps(old)}, is {json.dumps(new)}" for old, new in pairs):
            return True
        return path.endswith(".description") or (rolled_back and change == "is missing")
    return path in ("metadata.generation", "metadata.labels.skerry.io/built-in", "metadata.labels.skerry.io/version")


def _field_at(path: str) -> str:
    """Returns the path itself, or for an entry of managedFields the field that it owns."""
    return ".".join(path.split(".f:")[1:]) if path.startswith("metadata.managedFields.") else path


def differences(before: Objects, after: Objects, rolled_back: bool = False) -> list[str]:
    found = []
    for key, item in before.items():
        if key not in after:
            if not _has_expired(key, item) and not (rolled_back and key in DELETED_BY_LAST_RELEASE):
                found.append(f"{key} is missing")
            continue
        updated = _revision(after[key]) > _revision(item)
        allowed = tuple(field + "." for prefix, fields in UPDATED.items() if updated and key.startswith(prefix) for field in fields)
        if _revision(after[key]) < _revision(item):
            allowed += tuple(field + "." for prefix, fields in VOLATILE.items() if key.startswith(prefix) for field in fields)
        unknown = tuple(field + "." for prefix, fields in UNKNOWN_TO_LAST_RELEASE.items() if rolled_back and key.startswith(prefix) for field in fields)
        pair = (_as_sets(key, item), _as_sets(key, after[key])) if updated else (item, after[key])
        found += [f"{key}: {path} {what}" for path, what in lost_values(*pair)
                  if not (path + ".").startswith(allowed) and not (_field_at(path) + ".").startswith(unknown)
                  and not (updated and _is_new_schema(key, item, path, what, rolled_back))]
    return found


def check_whole(what: str, before: Objects, server: Server, rolled_back: bool = False) -> None:
    """Checks that the server has every field of every object of `before`."""
    found = differences(before, read_all(server), rolled_back)
    check(before and not found, f"{what}: all {len(before)} objects are intact" + "".join("\n        " + line for line in found[:40]))
