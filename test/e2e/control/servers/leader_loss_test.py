#!/usr/bin/env python3
"""Nodes and controllers continue soon after the leader's machine has silently lost power. test/bench/leader_loss.py measures how soon."""
from lib import check, done
from lib.leader_failure import Shop

for what, seconds in Shop().lose_leader().items():
    check(seconds < 25, f"{what}, before any heartbeat or request times out: {seconds:.2f} s")
done()
