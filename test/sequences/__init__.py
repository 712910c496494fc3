"""Sequences of faults and operator actions on real servers. See README.md."""
