#!/bin/bash
# Long: runs Helm about a thousand times.
SEQUENCES=200 exec "$(dirname "$0")/helm_differential_test.py"
