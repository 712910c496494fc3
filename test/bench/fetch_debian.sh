#!/bin/bash
# Unpacks Debian packages that only benchmarks use into DIR/PART, without installing them. Delete that directory to get newer ones.
#   fetch_debian.sh DIR etcd       The newest etcd that runs on this machine.
#   fetch_debian.sh DIR client-go  The Go toolchain, and the source of client-go and its dependencies.
#   fetch_debian.sh DIR syslog-ng  syslog-ng with its HTTP destination and its libraries.
out=$(realpath -m "${1:?}/${2:?}") part=$2
[ ! -d "$out" ] || exit 0
set -- "${SKERRY_THIRD_PARTY_DIR:-$(dirname "$0")/../../build/third_party}"
. "$(dirname "$0")/../../embedded/third_party/source.sh"
[ ! -d "$out" ] || exit 0 # Another run may have finished while this one waited for the lock.
work=$out.new

# What the host has installed must not affect the choice of packages.
apt_get() { apt-get "${APT[@]}" -oDir::State::status=/dev/null "$@"; }

unpack() { # PACKAGE...
  local package
  rm -rf "$work"
  mkdir -p "$work"
  (cd "$work" && apt_get download "$@") || return 1
  for package in "$work"/*.deb; do dpkg -x "$package" "$work/root" || return 1; done
}

unpack_etcd() { # SUITE
  apt_for "$1" && unpack etcd-server && "$work/root/usr/bin/etcd" --version >/dev/null
}

case $part in
etcd)
  # The build in sid may need a newer C library than the host has.
  unpack_etcd sid || unpack_etcd trixie
  ;;
client-go)
  apt_for trixie
  names=$(apt_get install --simulate --no-install-recommends golang-go golang-k8s-client-go-dev | awk '/^Inst golang-/ {print $2}')
  mapfile -t packages <<<"$names"
  unpack "${packages[@]}"
  ;;
syslog-ng)
  apt_for bookworm && unpack syslog-ng-core syslog-ng-mod-http libglib2.0-0 libivykis0 libjson-c5 libnet1 libpcre3 libwrap0 libnsl2
  ;;
*) echo "unknown part \"$part\": use etcd, client-go or syslog-ng" >&2; exit 1 ;;
esac
mv "$work/root" "$out"
rm -rf "$work"
