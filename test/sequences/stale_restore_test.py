#!/usr/bin/env python3
"""A snapshot is restored on the server whose copy is stale, and the others rejoin."""
from sequences.driver import run

run("synchronous servers accept / stale-machine:third restore-snapshot:third")
