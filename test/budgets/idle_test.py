#!/usr/bin/env python3
"""An idle server and an idle agent keep their budgets of memory and threads."""
from budgets.idle import measure_idle
from budgets.verify import verify

verify("idle", measure_idle)
