#!/bin/bash
# Every kustomization of test/data/kustomize/cases: our kubectl kustomize prints what the stock one prints.
# Long: the stock kubectl takes about a second for each case.
set -eu
here=$(cd "$(dirname "$0")" && pwd)
kubectl=${TEST_TOOLS:-}/bin/kubectl-1.36
if [ ! -x "$kubectl" ]; then echo "FAIL: there is no $kubectl (make test-tools)"; exit 1; fi
exec python3 "$here/compare.py" "$kubectl" "$SKERRY" kubectl kustomize
