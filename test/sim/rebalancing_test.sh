#!/bin/bash
# The seeds from 90,000 to 90,999 are about rebalancing.
exec "$(dirname "${SKERRY:-build/release/skerry}")/sim" 90000 "${SECONDS_ALLOWED:-600}" 2
