#!/bin/bash
# The same seeds each time, as many as fit into ten seconds; `make sim-members` looks at others.
exec "$(dirname "${SKERRY:-build/release/skerry}")/sim-members" 1 "${SECONDS_ALLOWED:-10}" 35
