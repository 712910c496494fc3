#!/bin/bash
# The same seeds each time, as many as fit into ten seconds; `make sim-members` looks at others.
sim=$(dirname "${SKERRY:-build/release/skerry}")/sim-members
# In this one half a TLS record arrives.
"$sim" 100027 10 1 && exec "$sim" 1 "${SECONDS_ALLOWED:-10}" 35
