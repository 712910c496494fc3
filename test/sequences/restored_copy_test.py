#!/usr/bin/env python3
"""A schedule restores an emptied replicated volume. The unreadable old one must not stop the node backups of the fresh one."""
from sequences.driver import run

run("replicated agents schedule / emptied-image:first / remedy:first")
