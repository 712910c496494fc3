#!/bin/bash
# `make up` in a fresh clone of this commit, without any cache: third-party libraries, the executable, a cluster, the demo.
[ ! -e build/demo/skerry.pid ] || { echo "the demo of this checkout has the same ports and names: make down" >&2; exit 1; }
clone=$(mktemp -d)
trap 'make -C "$clone" down; rm -rf "$clone"' EXIT
git clone -q . "$clone" || exit 1
unset MAKEFLAGS MAKELEVEL MFLAGS
TIMEFORMAT='%U %S %R'
used=$({ time CCACHE_DISABLE=1 make -C "$clone" up >&3 2>&1; } 3>&2 2>&1) || exit 1
read -r user system waited <<<"$used"
echo "build_cpu $(awk "BEGIN { print $user + $system }") s"
echo "build_time $waited s"
