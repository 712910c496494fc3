#!/usr/bin/env python3
"""A Job with one short pod keeps its budget of bytes written to ext4. Its removal flushes the data disk, where it may have left unsynced output."""
import os
from pathlib import Path

from budgets.short_pods import run_job
from e2e.edge.idle_costs import Disk
from lib import Lan, check, done, own_mounts, require

BUDGET_BYTES, JOBS, OUTPUT_BYTES = 1_250_000, 8, 8_000_000

own_mounts()
server = Lan().machine()
disk = Disk(server)
server.run("server", node=True)
run_job(server, 10)  # The store's log has its full size after these.


def run_and_remove():
    run_job(server, 1)
    require("its sandbox is removed", lambda: not os.listdir(server.data + "/sandboxes"))


def bytes_of_job():
    disk.settle()
    before = disk.bytes()
    run_and_remove()
    disk.settle()
    return disk.bytes() - before


# Checkpoints and the kernel's timers only add writes.
written = sorted(bytes_of_job() for _ in range(JOBS))
check(written[1] <= BUDGET_BYTES, f"the second cheapest Job writes at most {BUDGET_BYTES} bytes: {written}")

before_output = disk.bytes()
Path(server.data, "output").write_bytes(bytes(OUTPUT_BYTES))
run_and_remove()
check(disk.bytes() - before_output >= OUTPUT_BYTES, "an unsynced file is on the disk once the pod is removed")
done()
