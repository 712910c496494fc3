#!/usr/bin/env python3
"""A backup follows damage in the bucket, and is then needed for a lost volume."""
from sequences.driver import run

run("local-path agents restore / damaged-bucket:first back-up:first / lost-storage:first remedy:first")
