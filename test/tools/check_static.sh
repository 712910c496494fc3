#!/bin/bash
# Fails if a static executable can load a shared library or looks anything up through NSS (src/lib/libc/README.md).
#   check_static.sh NM EXECUTABLE
set -euo pipefail
symbols=$("$1" --defined-only "$2" | awk '{print $3}')
grep -qx main <<<"$symbols" || { echo "$2 has no symbol table to check" >&2; exit 1; }
# The public names may be Skerry's own. These are what glibc's versions of them need.
forbidden='_dl_open|__nss_[a-z]+_lookup2?|__nss_lookup(_function)?'
if found=$(grep -xE "$forbidden" <<<"$symbols"); then
  echo "$2 links functions that load the host's libraries: ${found//$'\n'/ }" >&2
  echo "Replace the one that is called in src/lib/libc (see its README.md)." >&2
  exit 1
fi
