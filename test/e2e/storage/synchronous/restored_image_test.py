#!/usr/bin/env python3
"""A copy of a busy volume is restored from an image that was taken just before the last write and a power cut."""
import glob
import os
import shutil
import signal
import struct
import time
from pathlib import Path

from lib import check, done, failover, ledger, power, sh, synchronous, temp_dir
from two_copies import TwoCopies

SET_ASIDE = "/storage/synchronous/set_aside"
site = TwoCopies(parameters={"copies": "2", "replaceAfter": "2s"})
api, machines, disks, db = site.api, site.machines, site.disks, site.db
until, whole, in_pod = site.until, site.whole, site.in_pod


def write(text, times=1):
    script = f"for i in $(seq {times}); do echo {text} | dd of=/data/account bs=4096 conv=sync,notrunc,fsync 2>/dev/null || exit; done; echo done"
    until(f"the pod writes {text}", lambda: in_pod(script) == "done")


def balance():
    return until("the pod reads the account", lambda: in_pod("head -1 /data/account"))


def lose_last_write(machine, text):
    """Leaves all machines off."""
    image, directory = temp_dir() + "/image", synchronous.copy_directory(machine, volume)
    write("balance=old", times=40)
    process = synchronous.copy_process(machine, volume)
    os.kill(process, signal.SIGSTOP)
    sh("cp", "-a", directory, image)
    os.kill(process, signal.SIGCONT)
    whole()
    write(text)
    for one in machines:
        failover.unplug(one)
    for disk in disks.values():
        disk.cut_power()
    for one in machines:
        shutil.rmtree(one.data + SET_ASIDE, ignore_errors=True)
    shutil.rmtree(directory)
    sh("cp", "-a", image, directory)


def switch_on(machine):
    power.plug_in(machine)
    machine.start()


def expect_set_aside(machine, text):
    images = until("the newer copy is set aside", lambda: glob.glob(machine.data + SET_ASIDE + "/**/data.img", recursive=True))
    check(sh("grep", "-qa", text, *images, check=False).returncode == 0, "it has the last write")
    until("the claim reports it", lambda: "CopySetAside" in api.kubectl("describe", "pvc", db.claim))


def holders():
    return {copy["node"] for copy in synchronous.record(api, db.claim)["copies"]}


def steps_for_300_flushes():
    step = Path(synchronous.copy_directory(whole()[0], volume), "step")
    before = struct.unpack_from("<Q", step.read_bytes(), 32)[0]
    write("balance=busy", times=300)
    return abs(struct.unpack_from("<Q", step.read_bytes(), 32)[0] - before)


write("balance=0")
time.sleep(3)  # A new pod is durable on its node after half a second. Only its mount reports the rejection below.
volume = synchronous.volume_of(api, db.claim)
restored, other = whole()
lose_last_write(restored, "balance=1000")
api.stop()  # So neither copy can drop the other while it starts.
for machine in machines:
    switch_on(machine)
until("the restored primary is rejected", lambda: "restored from an image" in site.lan.explain())
api.start()
check(balance() == "balance=1000", "the volume continues with the last write")

other, restored = whole()
lose_last_write(restored, "balance=2000")
switch_on(restored)
until("a restored secondary takes over alone", lambda: synchronous.in_sync(api, db.claim) == {restored.name})
switch_on(other)
expect_set_aside(other, "balance=2000")

check(steps_for_300_flushes() >= 299, "each flush is recorded")
api.kubectl("annotate", "pv", volume, "skerry.io/restore-detection=periodic")
until("with the annotation, few are", lambda: steps_for_300_flushes() < 150)
api.kubectl("annotate", "pv", volume, "skerry.io/restore-detection-")
until("without it, all are again", lambda: steps_for_300_flushes() >= 299)

restored, other = whole()
lose_last_write(restored, "balance=3000")
switch_on(restored)
until("a restored primary continues alone", lambda: synchronous.in_sync(api, db.claim) == {restored.name} and api.is_ready(restored))
spare = site.lan.machine("till-3").run("agent", "--server", api.url, "--token", api.join_token(), "--images-dir", ledger.image_dir())
until("a spare node replaces the newer copy", lambda: synchronous.in_sync(api, db.claim) == {restored.name, spare.name})
switch_on(other)
expect_set_aside(other, "balance=3000")
shutil.rmtree(other.data + SET_ASIDE)
until("the removal ends when that is deleted", lambda: other.name not in holders())

write("balance=4000")
spare.lose_power()
until("a copy without other writes is replaced", lambda: synchronous.in_sync(api, db.claim) == {restored.name, other.name})
spare.start()
until("and removed when its node returns", lambda: spare.name not in holders())
check(not glob.glob(spare.data + "/storage/synchronous/**/data.img", recursive=True), "it is not set aside")
done()
