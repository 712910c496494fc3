#!/bin/bash
# The traffic and the disk writes of an idle day, in the simulator.
exec "$(dirname "$SKERRY")/sim" 86400
