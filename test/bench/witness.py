#!/usr/bin/env python3
"""Two servers and `skerry witness`: its memory, and from a server's death to the other's next write. Prints "name value unit"."""
import os, statistics, sys
sys.path.insert(1, os.path.dirname(os.path.abspath(__file__)) + "/../e2e/control/servers")
from two_boxes import *

shop = Shop(Process)
for name, which in (("failover", 0), ("stall", 1)):
    times = []
    for _ in range(5):
        time.sleep(1)  # a server that has just come back is on probation
        dead = shop.whole()[which]
        begin = time.perf_counter()
        dead.kill()
        while shop.try_write(shop.other(dead))[0] != 201:
            assert time.perf_counter() - begin < 60, shop.lan.explain()
            time.sleep(0.01)
        times.append((time.perf_counter() - begin) * 1000)
        dead.start()
    print("witness_%s_ms %.0f ms\nwitness_%s_worst_ms %.0f ms" % (name, statistics.median(times), name, max(times)))
with open("/proc/%d/status" % shop.witness.machine.process.pid) as f:
    kb = {line.split(":")[0]: int(line.split()[1]) for line in f if line.endswith("kB\n")}
print("witness_rss_mb %.1f MB\nwitness_own_mb %.1f MB" % (kb["VmRSS"] / 1000, kb["RssAnon"] / 1000))
