#!/usr/bin/env python3
"""All of tenants_test.py, with policies enforced by eBPF."""
import os, runpy

from lib import skip
from lib.kernel import runs_ebpf_policies

if not runs_ebpf_policies():
    skip("this kernel cannot enforce network policies with eBPF")
runpy.run_path(os.path.dirname(os.path.abspath(__file__)) + "/tenants_test.py", {"ENGINE": "ebpf"}, "__main__")
