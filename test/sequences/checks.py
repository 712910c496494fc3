"""Compares the ledger and what Skerry reports with what the pod reads and what is on the disks."""
import json
import re
from collections.abc import Callable

from lib import check, synchronous

from sequences.orders import CLAIM, PORT, Orders, offsets_in
from sequences.shop import PATIENCE_S, Shop


def _settles(shop: Shop, kind: str, problem: Callable[[], str], seconds: float) -> None:
    if not shop.wait(lambda: not problem(), seconds) and (text := problem()):
        shop.fail(kind, text)


def data(shop: Shop) -> None:
    """The pod reads each order that is owed, or the order is in a copy or a former volume that Skerry reports."""
    def problem() -> str:
        missing = shop.orders.owed - shop.orders.read()
        reported = re.findall(r"(/\S+) on node", shop.conditions().get("CopySetAside", ""))
        reported += [one["metadata"]["name"] for one in shop.get(synchronous.VOLUMES).get("items", []) if one["status"].get("phase") == "Released"]
        for image in [image for node in shop.nodes for image in shop.images(node) if any(place in str(image) for place in reported)]:
            missing -= set(offsets_in(image))
        return f"the pod lacks the orders {sorted(missing)}, and no disk has {sorted(missing - shop.on_disks(shop.nodes))}" if missing else ""
    _settles(shop, "data", problem, PATIENCE_S / 4)
    check(True, f"the {len(shop.orders.owed)} surviving orders of {shop.orders.acknowledged} are kept")


def health(shop: Shop) -> None:
    """A report may lag behind a fault, so it fails only if it stays false."""
    _settles(shop, "health", lambda: _false_copy(shop) or _false_status(shop), PATIENCE_S * 3 / 4)


def _false_copy(shop: Shop) -> str:
    claim = shop.claim()
    message = next((one["message"] for one in claim.get("status", {}).get("conditions", []) if one["type"] == "Replicated"), "")
    served = shop.orders.read() & shop.orders.owed
    for node in [node for node in shop.nodes if f"{node.name} InSync" in message]:
        directory = synchronous.copy_directory(node, claim["spec"]["volumeName"])
        images = [image for image in shop.images(node) if str(image.parent) == directory]
        lacking = served - {order for image in images for order in offsets_in(image)} - {order for where, order in shop.flipped if where == node}
        if lacking or not images:
            return f"the claim says '{message}', but {node.name} lacks {sorted(lacking) if images else 'its image'}"
    return ""


def _false_status(shop: Shop) -> str:
    if shop.orders.write() or not (server := shop.ready_server()):
        return ""
    healthy = json.loads(server.skerry("status", "-o", "json").stdout)["healthy"]
    return f"`skerry status` on {server.name} reports no problem, but the pod takes no order" if healthy else ""


def backup(shop: Shop) -> None:
    """The backup that has just succeeded can be restored with its orders."""
    number = len(shop.trial_volumes) + 1
    namespace, trial = f"trial-{number}", Orders(shop.nodes, PORT + number)
    restored = shop.backup("restore", shop.backup_name, "-n", namespace)
    if not shop.succeeds(restored):
        shop.fail("health", "a backup succeeded, but cannot be restored: " + restored.stdout.strip()[-300:])
    shop.trial_volumes.append(shop.server().must("GET", f"/api/v1/namespaces/{namespace}/persistentvolumeclaims/{CLAIM}")["spec"]["volumeName"])
    shop.require("health", "the restored backup has its orders", lambda: shop.in_backup <= trial.read())
    shop.kubectl("delete", "namespace", namespace).check_returncode()
