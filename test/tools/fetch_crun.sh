#!/bin/bash
# Unpacks the crun of this machine's Debian release, with its libraries, into DIR/crun. Only the benchmark `pods` uses it.
#   fetch_crun.sh DIR [THIRD_PARTY_DIR]
out=$(realpath -m "${1:-build/test-tools}")
set -- "$(realpath -m "${2:-build/third_party}")"
. "$(dirname "$0")/../../embedded/third_party/source.sh"
[ ! -d "$out/crun" ] || exit 0

apt_for "$(. /etc/os-release && echo "$VERSION_CODENAME")"
work=$out/crun.new
rm -rf "$work"
mkdir -p "$work"
(cd "$work" && apt-get "${APT[@]}" download crun libyajl2 libseccomp2 libcap2)
for package in "$work"/*.deb; do dpkg -x "$package" "$work/root"; done
mv "$work/root" "$out/crun"
rm -rf "$work"
