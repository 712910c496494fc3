#!/bin/sh
# Validation, defaults and warnings of all kinds are those that were recorded of Kubernetes (README.md).
exec "$(dirname "$0")/compare.py" --check
