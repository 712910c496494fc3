#!/usr/bin/env python3
"""All of http2_test.py, with a limit on the latency of other clients that only an otherwise idle machine can keep."""
# Long: it measures latencies.
# Runs alone: other tests would add to them.
import pathlib
import runpy

runpy.run_path(str(pathlib.Path(__file__).with_name("http2_test.py")), {"QUICK": 5}, "__main__")
