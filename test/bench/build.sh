#!/bin/bash
# `make up` in a fresh clone of this commit, without any cache: third-party libraries, the executable, a cluster, the demo.
# BUILDS lists the variants.
[ ! -e build/demo/skerry.pid ] || { echo "the demo of this checkout has the same ports and names: make down" >&2; exit 1; }
clone=$(mktemp -d)
trap 'make -C "$clone" down; rm -rf "$clone"' EXIT
unset MAKEFLAGS MAKELEVEL MFLAGS
TIMEFORMAT='%U %S %R'
for variant in ${BUILDS:-release debug}; do
  [ ! -e "$clone/Makefile" ] || { make -C "$clone" down && rm -rf "$clone"; } || exit 1
  git clone -q . "$clone" || exit 1
  used=$({ time CCACHE_DISABLE=1 make -C "$clone" up V="$variant" >&3 2>&1; } 3>&2 2>&1) || exit 1
  read -r user system waited <<<"$used"
  echo "build_${variant}_cpu $(awk "BEGIN { print ($user + $system) / 60 }") min"
  echo "build_${variant}_time $waited s"
done
