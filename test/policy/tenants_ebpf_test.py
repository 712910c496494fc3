#!/usr/bin/env python3
"""All of tenants_test.py, with policies enforced by eBPF."""
import os, runpy

runpy.run_path(os.path.dirname(os.path.abspath(__file__)) + "/tenants_test.py", {"ENGINE": "ebpf"}, "__main__")
