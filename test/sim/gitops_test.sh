#!/bin/bash
# Seeds that leave 4 when divided by 8 are about GitOps. many_seeds_test.sh has more of them.
sim="$(dirname "${SKERRY:-build/release/skerry}")/sim"
for seed in 4 12 20 100; do "$sim" "$seed" "${SECONDS_ALLOWED:-600}" 1 || exit; done
