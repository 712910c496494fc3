"""The BackupSchedule of a sequence whose operator relies on one, and its remedies."""
import re
import time
from typing import Any

from sequences.shop import PATIENCE_S, Shop

_SCHEDULES = "/apis/skerry.io/v1/namespaces/default/backupschedules"
_PATIENCE_S = 2.5 * PATIENCE_S  # An attempt waits two minutes for a node that is down, and retries back off.


def create(shop: Shop) -> None:
    shop.require("set-up", "schedules are served", lambda: shop.get(_SCHEDULES))
    shop.server().must("POST", _SCHEDULES, {"apiVersion": "skerry.io/v1", "kind": "BackupSchedule", "metadata": {"name": "often"},
                                            "spec": {"schedule": "@every 10s", "retention": {"count": 2}}})


def _status(shop: Shop) -> Any:
    return shop.get(_SCHEDULES + "/often").get("status", {})


def await_backup(shop: Shop) -> None:
    """Once all faults have ended, the schedule makes a verified backup without help."""
    orders, now = shop.orders.read() & shop.orders.owed, time.strftime("%Y%m%dT%H%M%SZ", time.gmtime())
    if not shop.wait(lambda: str(_status(shop).get("lastVerifiedBackup", "____")).split("_")[3] > now, _PATIENCE_S):
        shop.fail("remedy", f"the schedule makes no verified backup although all faults have ended: {_status(shop)}")
    shop.in_schedule = orders


def restore_as_advised(shop: Shop) -> None:
    """For a claim that has lost its data."""
    def advice() -> re.Match[str] | None:
        return re.match(r"annotate it with (skerry.io/restore=(\S+)) to replace the data", _status(shop).get("message", ""))

    def has_recovered() -> bool:
        return bool(shop.claim()) and not {"DataUnavailable", "VolumeMissing", "FileSystemFailed"} & shop.conditions().keys()
    found = shop.wait(lambda: advice() or has_recovered(), _PATIENCE_S)
    if not found:
        shop.fail("remedy", f"the schedule advises no restore: {_status(shop)}")
    if isinstance(found, bool):
        return
    shop.note("  remedy of the schedule: " + found[0])
    shop.kubectl("annotate", "--overwrite", "backupschedule", "often", found[1]).check_returncode()
    name = found[2]
    if not shop.wait(lambda: str(_status(shop).get("handledRestore")) == name, _PATIENCE_S):
        shop.fail("remedy", f"the schedule does not carry out its advice: {_status(shop)}")
    shop.promised = set(shop.in_schedule)
