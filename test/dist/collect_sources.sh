#!/bin/bash
# Copies into DIR the sources that a release has to come with:
#   collect_sources.sh THIRD_PARTY_DIR DIR COMPONENTS...
# These are the exact versions of all parts under the GPL or LGPL, and Skerry itself, with which a user can link a changed
# library into the executable. It fails if one of them cannot be fetched. COMPONENTS: see embedded/third_party/components.sh.
out=$(realpath -m "$2")
lists=("${@:3}")
# shellcheck source=/dev/null
. "$(dirname "$0")/../../embedded/third_party/source.sh"

# Skerry takes the BSD licence where there is a choice, and GCC's runtime exception asks for no source.
copyleft() { awk -F'\t' '$3 ~ /GPL/ && $3 !~ /BSD|GCC-exception/ {print $4, $5}' "${lists[@]}" | sort -u; }

download() { # PACKAGE VERSION DIR
  local package=$1 version=$2 dir=$3
  apt_for trixie
  rm -rf "$dir.new"
  mkdir -p "$dir.new"
  # Debian also ships the patched source of some toolchain parts as a binary package, PACKAGE-source.
  (cd "$dir.new" && { apt-get "${APT[@]}" source --download-only --only-source "$package=$version" ||
    { rm -f ./* && apt-get "${APT[@]}" download "$package-source=$version"; }; }) >"$dir.log" 2>&1 || {
    cat "$dir.log" >&2
    echo "make dist: the source of $package $version, which is linked, cannot be fetched. If Debian has replaced that" \
      "version, delete build/third_party and build again." >&2
    return 1
  }
  rm "$dir.log"
  mv "$dir.new" "$dir"
}

mkdir -p "$out"
while read -r package version; do
  kept=$SHARED/sources/${package}_$version
  [ -d "$kept" ] || download "$package" "$version" "$kept" </dev/null
  cp -r "$kept" "$out/"
done < <(copyleft)
git archive --format=tar.gz --prefix=skerry/ -o "$out/skerry.tar.gz" HEAD
cat >"$out/README" <<'END'
The sources of the parts of Skerry that are under the GPL or the LGPL, in the versions of this release, and of Skerry itself.

Each directory holds a Debian source package (unpack it with dpkg-source -x NAME.dsc), an upstream archive, or a Debian
package that contains the source (unpack it with dpkg -x).

To link Skerry with a changed library, unpack skerry.tar.gz, run make third_party, replace the library in
build/third_party/sysroot, and run make.
crun and raft are compiled by the scripts in embedded/third_party. See docs/dev/building.md.
END
