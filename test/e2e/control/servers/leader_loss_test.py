#!/usr/bin/env python3
"""Nodes and controllers continue soon after the leader's machine has silently lost power. test/bench/leader_loss.py measures how soon."""
from leader_loss import *

for what, seconds in Shop().lose_leader().items():
    check(seconds is not None and seconds < 25, "%s, before any heartbeat or request times out: %s s" % (what, seconds and round(seconds, 2)))
done()
