#!/bin/bash
# The same seeds each time; `make sim-volumes` runs others.
exec "$(dirname "${SKERRY:-build/release/skerry}")/sim-volumes" 1 "${SECONDS_ALLOWED:-600}" 40
