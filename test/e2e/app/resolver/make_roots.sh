#!/bin/bash
# Unpacks Debian packages into DIR/debian11, debian12 and debian13 (glibc with NSS and iconv modules), DIR/musl and DIR/avahi.
#   make_roots.sh DIR [THIRD_PARTY_DIR]
out=$(realpath -m "$1")
set -- "$(realpath -m "${2:-build/third_party}")"
wanted="$(sha256sum <"$0")"
[ "$(cat "$out/stamp" 2>/dev/null)" != "$wanted" ] || exit 0
. "$(dirname "$0")/../../../../embedded/third_party/source.sh"

make_root() { # NAME SUITE PACKAGE...
  local root=$out/$1 deb
  rm -rf "$root" "$out/deb"
  mkdir -p "$root"/{etc,proc,dev,tmp} "$out/deb"
  apt_for "$2"
  (cd "$out/deb" && apt-get "${APT[@]}" -oDir::State::status=/dev/null download "${@:3}")
  for deb in "$out"/deb/*.deb; do dpkg -x "$deb" "$root"; done
  rm -rf "$root"/usr/share/{doc,man,locale} "$out/deb"
}
glibc=(libc6 libnss-mdns libnss-myhostname libnss-systemd)
make_root debian11 bullseye "${glibc[@]}"
make_root debian12 bookworm "${glibc[@]}"
make_root debian13 trixie "${glibc[@]}"
make_root musl bookworm musl
# It runs on the host, so it is of the host's release.
make_root avahi "$(. /etc/os-release && echo "$VERSION_CODENAME")" avahi-daemon libavahi-common3 libavahi-core7 libdaemon0 libdbus-1-3 libexpat1
echo "$wanted" >"$out/stamp"
