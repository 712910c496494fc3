#!/usr/bin/env python3
"""The ingress proxy keeps its budgets of instructions and allocations."""
from budgets.callgrind import has_usual_cpu
from budgets.ingress import measure_ingress
from budgets.verify import verify
from lib import skip

if not has_usual_cpu():
    skip("the budgets are for a CPU with AVX2")
verify("ingress", measure_ingress)
