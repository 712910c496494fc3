#!/bin/bash
# `make sim-thousand` in small: with a server that stays (an even seed), and one that starts anew meanwhile.
sim="$(dirname "${SKERRY:-build/release/skerry}")/sim"
"$sim" --crowd 40 1 && "$sim" --crowd 10 2
