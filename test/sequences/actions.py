"""What an operator does by the manual while faults last. Skerry may refuse, but must not lose data."""
import re
import shlex
import shutil
import subprocess
import time
from collections.abc import Callable
from pathlib import Path

from lib import SKERRY, Machine, sh
from lib.versions import other_version

from sequences import checks, faults
from sequences.shop import Shop


def run_printed(shop: Shop, message: str) -> None:
    """Runs the kubectl command in a message."""
    command = re.search("`kubectl (.*?)`", message)
    if not command or not shop.succeeds(shop.kubectl(*shlex.split(command[1]))):
        shop.fail("remedy", "no command that works is in: " + message)


def save_snapshot(shop: Shop) -> None:
    server, name = shop.server(), f"order-{shop.orders.acknowledged:03}"
    sh(*server.inside, SKERRY, "snapshot", "save", name, *server.own)
    shutil.copy(next(Path(server.data, "server/snapshots").glob(name + "*")), shop.dir + "/snapshot")


def restore_snapshot(shop: Shop, machine: Machine) -> None:
    """The snapshot is from the start of the round. The chosen machine runs first, and the others stay off until the round ends."""
    server = next(one for one in [machine, *shop.servers] if one in shop.servers and one not in shop.blank)
    for one in shop.lan.machines:
        shop.power_off(one)
    shop.free_disk(server)
    if not shop.succeeds(shop.command(*server.inside, shop.executables[server], "snapshot", "restore", shop.dir + "/snapshot", *server.own)):
        shop.fail("remedy", "the snapshot cannot be restored")
    for other in set(shop.servers) - shop.blank - {server}:
        Path(other.data, "server").rename(f"{other.data}/server-{time.time_ns()}")
        shop.configure(other, "--server", server.url, "--token", shop.token)
    shop.boot(server)
    shop.boot(machine)
    shop.require("remedy", "the restored server is ready", shop.ready_server)


def create_backup(shop: Shop) -> bool:
    before, orders = set(shop.bucket.names(".tar.sealed")), shop.orders.read() & shop.orders.owed

    def attempt() -> subprocess.CompletedProcess[str] | None:
        ended = shop.backup("create", "default", "--timeout", "30s")
        return None if shop.has_schedule and "try again when that is done" in ended.stdout else ended
    if not shop.ready_server() or not (ended := shop.wait(attempt)) or not shop.succeeds(ended):
        return False
    shop.backup_name = Path(max(name for name in set(shop.bucket.names(".tar.sealed")) - before if "backups/" in name)).name.removesuffix(".tar.sealed")
    shop.in_backup = orders
    return True


def back_up(shop: Shop, _machine: Machine) -> None:
    created = create_backup(shop)

    def try_out() -> bool:
        if not created and not create_backup(shop):
            return False
        checks.backup(shop)
        return True
    shop.postponed.append(try_out)


def restore_backup(shop: Shop, _machine: Machine) -> None:
    if shop.ready_server():
        shop.succeeds(shop.backup("restore", shop.backup_name, "--keep-intact", "--timeout", "30s"))


def replace(shop: Shop, machine: Machine, *flags: str) -> None:
    """A machine without a disk goes first. Skerry checks only synchronous volumes, so for the other classes the old disk counts as lost."""
    machine = next(iter(shop.blank), machine)
    shop.power_off(machine)
    unique = shop.on_disks([machine]) - shop.on_disks([node for node in shop.nodes if node != machine])
    unnoticed = {order for _, order in shop.flipped}  # Skerry cannot know that the other copies of these are damaged.
    shop.orders.owed -= unique & unnoticed
    (Shop.wipe if shop.is_synchronous else faults.lost_disk)(shop, machine)
    for other in shop.servers if shop.is_synchronous else shop.lan.machines:
        shop.free_disk(other)
        shop.boot(other)
    shop.require("remedy", "the other servers have a quorum", shop.ready_server)
    server = shop.server()
    token = shop.token if machine in shop.servers else server.skerry("replace", "token", machine.name).stdout.strip()
    shop.configure(machine, "--server", server.url, "--token", token, "--replace", machine.name, *flags)
    shop.blank.remove(machine)
    started = time.strftime("%FT%TZ", time.gmtime())
    with open(machine.log) as log:
        log.read()
        shop.boot(machine)

        def has_joined() -> bool:
            if refusal := re.search(".*give up that data with `kubectl.*", log.read()):
                shop.note("  remedy: " + refusal[0])
                run_printed(shop, refusal[0])
                shop.orders.owed -= unique
            conditions = shop.get("/api/v1/nodes/" + machine.name).get("status", {}).get("conditions", [])
            return any(one["type"] == "Ready" and one["status"] == "True" and one["lastHeartbeatTime"] >= started for one in conditions) and (
                machine.ask("GET", "/readyz")[0] == 200 if machine in shop.servers else Path(machine.data, "agent/pods").exists())
        shop.require("remedy", f"the replacement of {machine.name} has joined", has_joined)
    if machine == shop.orders.host:
        shop.promised |= shop.on_peers


def drain(shop: Shop, machine: Machine) -> None:
    """Switches the machine off if the drain succeeds."""
    if not shop.ready_server():
        return
    hosted = shop.orders.write() and shop.orders.host == machine
    shop.cordoned.add(machine)
    if shop.succeeds(shop.kubectl("drain", machine.name, "--ignore-daemonsets", "--delete-emptydir-data", "--timeout=20s")):
        shop.power_off(machine)
        if hosted and shop.is_synchronous:
            shop.require("health", "the pod works without the machine that the drain let go", shop.orders.write)


def _change_version(shop: Shop, machine: Machine, *, back: bool) -> None:
    executable = shop.executables[machine]

    def reach(version: str, *argv: str) -> bool:
        def is_installed() -> bool:
            return version in sh(executable, "version").stdout.splitlines()[0]
        return is_installed() or (shop.succeeds(shop.command(*machine.inside, executable, "upgrade", *argv, *machine.own, "--config", "/dev/null",
                                                             "--upgrade-soak=1s", "--upgrade-timeout=40s")) and is_installed())

    def change() -> bool:
        return reach("0.8.0", "--executable", other_version("0.8.0")) and (not back or reach("0.7.0", "rollback"))
    if not machine.alive() or not change():
        shop.postponed.append(change)


def upgrade(shop: Shop, machine: Machine) -> None:
    _change_version(shop, machine, back=False)


def roll_back(shop: Shop, machine: Machine) -> None:
    _change_version(shop, machine, back=True)


STEPS: dict[str, Callable[[Shop, Machine], None]] = {
    "restore-snapshot": restore_snapshot, "restore-backup": restore_backup, "back-up": back_up, "replace": replace, "drain": drain,
    "upgrade": upgrade, "roll-back": roll_back}
