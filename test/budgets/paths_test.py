#!/usr/bin/env python3
"""The main paths of the API server and the scheduler keep their budgets of instructions and allocations."""
from budgets.callgrind import has_usual_cpu
from budgets.paths import measure_paths
from budgets.verify import verify
from lib import skip

if not has_usual_cpu():
    skip("the budgets are for a CPU with AVX2")
verify("paths", measure_paths)
