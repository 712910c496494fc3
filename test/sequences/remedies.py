"""Does what the claim's conditions tell the operator to do, once each, and requires that to work."""
import re
import shutil
import time
from pathlib import Path

from lib import Machine, check

from sequences import actions, checks, schedules
from sequences.orders import offsets_in
from sequences.shop import PATIENCE_S, Shop

_READING_S = 4  # Nobody acts on a message that lasts less.


def _unavailable(shop: Shop, message: str) -> None:
    restores = shop.sequence.preference == "restore"
    if restores and "Other nodes may have a copy" in message and shop.on_peers:
        for machine in [*(shop.blank - {shop.orders.host}), shop.orders.host]:
            actions.replace(shop, machine)
    elif shop.in_schedule and re.search("backup restore|restore a backup", message):
        schedules.restore_as_advised(shop)
    elif (restores or "`kubectl" not in message) and shop.in_backup and re.search("backup restore|restore a backup", message):
        if not shop.succeeds(shop.backup("restore", shop.backup_name)):
            shop.fail("remedy", "an intact backup cannot be restored after: " + message)
        shop.promised = set(shop.in_backup)
    else:
        # The confirmation covers only orders that are on none but the nodes whose data the message gives up.
        given_up = re.sub(r"continue from the stale copy on node \S+", "", message)
        spared = [node for node in shop.nodes if node.name not in given_up]
        shop.orders.owed -= shop.on_disks(shop.nodes) - shop.on_disks(spared)
        shop.on_peers = set()
        actions.run_printed(shop, message)


def _superseded(shop: Shop, message: str) -> None:
    """The first command chooses the newer volume. The older one is retained, with any orders that it has taken since."""
    actions.run_printed(shop, message)


def _missing(shop: Shop, message: str) -> None:
    """The pod's node soon reports the same loss, with the command that accepts it."""
    shop.wait(lambda: "DataUnavailable" in shop.conditions() or "VolumeMissing" not in shop.conditions())
    conditions = shop.conditions()
    if "VolumeMissing" in conditions:
        _unavailable(shop, conditions.get("DataUnavailable", message))


def _file_system_failed(shop: Shop, message: str) -> None:
    if "cannot be mounted" in message:  # The node repairs other faults by itself.
        _unavailable(shop, message)


def _damaged(shop: Shop, _message: str) -> None:
    checks.data(shop)
    script = "for file in *.order; do dd if=$file of=/dev/null bs=4096 iflag=direct || dd if=/dev/zero of=$file bs=4096 count=1 conv=notrunc,fsync || exit; done"
    shop.require("remedy", "the unreadable files are overwritten", lambda: shop.orders.run(script))


def _set_aside(shop: Shop, message: str) -> None:
    shop.require("remedy", "the pod takes an order", shop.orders.write)
    for directory, name in re.findall(r"(/\S+) on node (box-.)", message):
        machine, image = next(node for node in shop.nodes if node.name == name), Path(directory, "data.img")
        if image not in shop.images(machine):
            shop.fail("remedy", f"{image} does not exist: {message}")
        shop.orders.owed -= set(offsets_in(image)) - shop.orders.read()  # The operator has saved these.
        shutil.rmtree(directory)
        shop.sync(machine)


_REMEDIES = {"VolumeSuperseded": _superseded, "DataUnavailable": _unavailable, "VolumeMissing": _missing,
             "FileSystemFailed": _file_system_failed, "CopySetAside": _set_aside, "DataDamaged": _damaged}


def _follow(shop: Shop, kind: str, message: str) -> None:
    def has_ended() -> bool:
        return bool(shop.claim()) and shop.conditions().get(kind) != message
    if not shop.wait(has_ended, _READING_S) and shop.ready_server():
        shop.note(f"  remedy for {kind}: {message}")
        _REMEDIES[kind](shop, message)
        shop.require("remedy", f"the remedy has ended {kind}: {message}", has_ended)


def _decide_on_backup(shop: Shop, machine: Machine, message: str) -> None:
    """Goes back to the backup only if the pod lacks orders that were copied."""
    shop.note("  remedy for a node backup: " + message)
    source = re.findall("--replace-from ([^`]+)", message)[0]
    if shop.sequence.preference == "restore" and machine == shop.orders.host and shop.on_peers - shop.orders.read():
        actions.replace(shop, machine, "--replace-from", source)
        shop.require("remedy", "the chosen backup has the orders", lambda: shop.on_peers <= shop.orders.read())
    else:
        actions.run_printed(shop, message)
    shop.require("remedy", "the remedy has ended: " + message, lambda: source not in str(shop.unique_backup()))


def follow_at_once(shop: Shop, _machine: Machine) -> None:
    """An operator who does not wait for the machines that are off."""
    for machine in shop.lan.machines:
        shop.free_disk(machine)
    shop.wait(lambda: shop.orders.write() or "DataUnavailable" in shop.conditions(), 15)
    if message := shop.conditions().get("VolumeSuperseded"):
        _follow(shop, "VolumeSuperseded", message)
    elif (message := shop.conditions().get("DataUnavailable")) and (shop.is_synchronous or shop.orders.host.alive()):
        _follow(shop, "DataUnavailable", message)


def recover(shop: Shop) -> None:
    """Ends the faults and follows the remedies until the shop is whole. It never deletes a pod or restarts a running service."""
    for machine in shop.lan.machines:
        shop.free_disk(machine)
        shop.boot(machine)
    for machine in list(shop.blank):
        actions.replace(shop, machine)
    shop.require("remedy", "all machines are ready", shop.is_complete)
    while shop.cordoned:
        shop.kubectl("uncordon", shop.cordoned.pop().name).check_returncode()

    def is_whole() -> bool:
        conditions = shop.conditions()
        for kind in _REMEDIES:
            if kind in conditions:
                if "Start or rejoin those nodes" not in conditions[kind]:  # That has been done.
                    _follow(shop, kind, conditions[kind])
                return False
        has_copies = "3 of 3" in conditions.get("Replicated", "") if shop.is_synchronous else "NotReplicated" not in conditions
        if not has_copies or not shop.orders.write():
            return False
        if unique := shop.unique_backup():
            _decide_on_backup(shop, *unique)
        return not unique
    if not shop.wait(is_whole):
        shop.fail("remedy", f"the volume does not recover although all faults have ended: {shop.conditions()}")
    if not shop.wait(lambda: shop.promised <= shop.orders.read(), PATIENCE_S / 4):
        shop.fail("remedy", f"the restore did not bring back {sorted(shop.promised - shop.orders.read())}")
    shop.orders.owed |= shop.promised
    shop.promised = set()
    check(True, "the pod takes orders, and its claim reports no problem")


def scrub(shop: Shop) -> None:
    """Stands for the weekly scrub. From now on, a copy with a flipped bit must not count as in sync."""
    shop.kubectl("annotate", "--overwrite", "pv", shop.claim()["spec"]["volumeName"], f"skerry.io/scrub={time.time_ns()}").check_returncode()
    shop.flipped.clear()
