"""Runs one sequence in this process: `python3 -m sequences.driver TEXT`."""
import sys
from typing import NoReturn

from lib import done, own_mounts, replacing, synchronous

from sequences import actions, checks, faults, generator, remedies, schedules
from sequences.shop import Shop

STEPS = {**faults.STEPS, **actions.STEPS, "remedy": remedies.follow_at_once}
_FAILOVER_S = 15


def _await_node_backup(shop: Shop) -> None:
    """A copy that begins after the next one has ended has all orders so far."""
    def generation() -> object:
        return [part["chunks"] for part in replacing.ledger(shop.orders.host).get("parts", {}).values() if "claim" in part]

    def copy_once() -> None:
        before = generation()
        shop.require("remedy", "the pod takes an order", shop.orders.write)
        shop.require("health", "the volume is copied, as its claim reports", lambda: generation() != before)
    orders = shop.orders.read() & shop.orders.owed
    copy_once()
    copy_once()
    shop.on_peers = orders


def _run_round(shop: Shop, steps: list[str]) -> None:
    if shop.sequence.storage_class == "replicated":
        _await_node_backup(shop)
    actions.save_snapshot(shop)
    machines = dict(zip(generator.ROLES, sorted(shop.nodes, key=lambda node: node != shop.orders.host), strict=True))
    for step in steps:
        name, role = step.split(":")
        shop.note(f"{step} ({machines[role].name})")
        STEPS[name](shop, machines[role])
        shop.wait(shop.orders.write, _FAILOVER_S if shop.is_synchronous else 2)
    checks.health(shop)
    shop.note("the faults end")
    remedies.recover(shop)
    checks.data(shop)
    if shop.is_synchronous and shop.flipped:
        remedies.scrub(shop)
        checks.health(shop)
        remedies.recover(shop)
    while shop.postponed:
        shop.require("health", "no node reports disk pressure", lambda: not shop.has_disk_pressure())
        if not shop.postponed.pop()():
            shop.fail("remedy", "the action fails although all faults have ended")
        remedies.recover(shop)
    checks.health(shop)
    checks.data(shop)


def run(text: str) -> NoReturn:
    print(text, flush=True)
    synchronous.require_kernel()
    own_mounts()
    shop = Shop(generator.parse(text))
    shop.install()
    # Backups share data only if they are larger than 256 kB.
    shop.require("set-up", "the pod writes a catalog", lambda: shop.orders.run("head -c 600000 /dev/urandom >catalog && sync catalog"))
    remedies.recover(shop)
    if not actions.create_backup(shop):
        shop.fail("set-up", "the first backup fails")
    if shop.has_schedule:
        schedules.create(shop)
        schedules.await_backup(shop)
    for steps in shop.sequence.rounds:
        _run_round(shop, steps)
        if shop.has_schedule:
            schedules.await_backup(shop)
    shop.note("the sequence has passed")
    done()


if __name__ == "__main__":
    run(sys.argv[1])
