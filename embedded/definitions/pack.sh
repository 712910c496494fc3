#!/bin/sh
# For each file a line "NAME DIGEST SIZE", and its text as a zstd frame of that size.
set -e
for file; do
  name=$(sed -nE 's/^(  |metadata: *\{ *)name: *([a-z0-9.-]+).*/\2/p' "$file" | head -n 1)
  [ -n "$name" ] || { echo "$file has no metadata.name" >&2; exit 1; }
  echo "$name $(sha256sum <"$file" | cut -c1-16) $(zstd -q -19 -c "$file" | wc -c)"
  zstd -q -19 -c "$file"
done
