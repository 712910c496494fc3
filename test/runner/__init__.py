"""Runs test programs and counts their results (docs/dev/testing.md)."""
