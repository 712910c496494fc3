"""The faults. Each takes from the ledger only the orders whose last instance it has destroyed itself."""
import contextlib
import os
import shutil
from collections.abc import Iterator
from pathlib import Path

from lib import Machine, sh

from sequences.orders import offsets_in
from sequences.shop import Shop


@contextlib.contextmanager
def destroying(shop: Shop, machine: Machine) -> Iterator[None]:
    before = shop.on_disks([machine])
    yield
    if lost := shop.orders.owed & before - shop.on_disks(shop.nodes):
        shop.note(f"  no disk has {sorted(lost)} any more")
        shop.orders.owed -= lost


@contextlib.contextmanager
def _during_power_cut(shop: Shop, machine: Machine) -> Iterator[None]:
    shop.power_off(machine)
    with destroying(shop, machine):
        yield
    shop.sync(machine)
    shop.boot(machine)


def lost_disk(shop: Shop, machine: Machine) -> None:
    shop.power_off(machine)
    with destroying(shop, machine):
        shop.wipe(machine)


def lost_storage(shop: Shop, machine: Machine) -> None:
    with _during_power_cut(shop, machine), contextlib.suppress(FileNotFoundError):
        shutil.rmtree(machine.data + "/storage")


def emptied_image(shop: Shop, machine: Machine) -> None:
    with _during_power_cut(shop, machine):
        for image in shop.images(machine):
            image.write_bytes(b"")


def emptied_key(shop: Shop, machine: Machine) -> None:
    server = machine if machine in shop.servers else shop.servers[0]
    with _during_power_cut(shop, server), contextlib.suppress(FileNotFoundError):
        os.truncate(server.data + "/server/tls/server-ca.key", 0)


def deleted_copy(shop: Shop, machine: Machine) -> None:
    with destroying(shop, machine):
        for image in shop.images(machine):
            image.unlink(missing_ok=True)


def flipped_bit(shop: Shop, machine: Machine) -> None:
    """Hits the oldest order, so that flips on several machines meet in one block."""
    with destroying(shop, machine):
        for image in shop.images(machine):
            if offsets := offsets_in(image):
                order = min(offsets)
                with image.open("r+b", buffering=0) as file:
                    os.pwrite(file.fileno(), bytes([ord("O") ^ 1]), offsets[order])
                    os.fsync(file.fileno())
                shop.flipped.add((machine, order))
                shop.in_schedule.discard(order)
                shop.on_peers.discard(order)  # Only synchronous volumes have checksums, so the next backup takes the flip for a write.


def full_disk(shop: Shop, machine: Machine) -> None:
    ballast = Path(machine.data, "ballast")
    if machine not in shop.blank and not ballast.exists():
        filled = sh("fallocate", "-l", "1G", str(ballast), check=False)  # It fails, and keeps all that it got.
        # The node may release its reserve at once.
        if filled.returncode == 0 or shutil.disk_usage(machine.data).free > 48 << 20:
            shop.fail("set-up", "the disk is not full")


def damaged_bucket(shop: Shop, _machine: Machine) -> None:
    objects = shop.bucket.objects
    for name in [name for name in shop.bucket.names(".pack") if len(objects[name]) > 200_000]:
        data = bytearray(objects[name])
        data[len(data) // 2] = (data[len(data) // 2] + 1) % 256
        objects[name] = bytes(data)
        shop.in_backup, shop.in_schedule = set(), set()
    if shop.in_backup:
        shop.fail("set-up", f"the bucket has no pack to damage: {list(objects)}")


STEPS = {"stale-machine": Shop.power_off, "lost-disk": lost_disk, "lost-storage": lost_storage, "emptied-image": emptied_image, "emptied-key": emptied_key,
         "deleted-copy": deleted_copy, "flipped-bit": flipped_bit, "full-disk": full_disk, "damaged-bucket": damaged_bucket}
