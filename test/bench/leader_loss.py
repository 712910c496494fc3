#!/usr/bin/env python3
"""The leader of three servers that are also nodes loses power, and its packets are dropped. Prints "name value unit".

Each time runs from that moment until the work has succeeded. ROUNDS (5) is the number of failures.
"""
import os
import statistics

from lib.leader_failure import Shop

NAMES = "client_write", "server_node_write", "agent_write", "pod_scheduled"

shop = Shop()
rounds = [list(shop.lose_leader().values()) for _ in range(int(os.environ.get("ROUNDS", "5")))]
for name, times in zip(NAMES, zip(*rounds, strict=True), strict=True):
    print(f"leader_loss_{name}_s {statistics.median(times):.1f} s")
    print(f"leader_loss_{name}_worst_s {max(times):.1f} s")
