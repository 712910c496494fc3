#!/usr/bin/env python3
"""What runs without a node runs without root's rights, in every thread."""
from lib import *

s = Server()
KEPT = {0, 1, 3, 10}  # CHOWN, DAC_OVERRIDE, FOWNER, NET_BIND_SERVICE
tasks = "/proc/%d/task" % s.process.pid
seen = 0
for task in os.listdir(tasks):
    try:
        status = dict(line.split(":\t", 1) for line in open("%s/%s/status" % (tasks, task)).read().splitlines() if ":\t" in line)
    except (FileNotFoundError, ProcessLookupError):
        continue  # a thread that has ended
    seen += 1
    for kind in ("CapInh", "CapPrm", "CapEff", "CapBnd", "CapAmb"):
        bits = {n for n in range(64) if int(status[kind], 16) >> n & 1}
        if bits - KEPT:
            check(False, "thread %s (%s) has %s %s" % (task, status["Name"], kind, sorted(bits)))
    if status["NoNewPrivs"].strip() != "1":
        check(False, "thread %s may gain privileges" % task)
check(seen > 1, "%d threads have no capabilities but those of files and low ports" % seen)

# Another root without capabilities, as one in a container that sees the host's processes.
child = os.fork()
if child == 0:
    for capability in range(64):
        libc.prctl(24, capability, 0, 0, 0)  # PR_CAPBSET_DROP
    os.execvp("sh", ["sh", "-c", "cat /proc/%d/environ >/dev/null 2>&1" % s.process.pid])
check(os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]) != 0, "who is only called root cannot look into it")
done()
