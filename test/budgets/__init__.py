"""Recorded budgets for instructions, allocations and idle memory. See README.md."""
