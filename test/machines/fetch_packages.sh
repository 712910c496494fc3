#!/bin/bash
# Downloads Debian packages of any suite and architecture into DIR, without installing them:
#   fetch_packages.sh THIRD_PARTY_DIR SUITE ARCH DIR packages NAME...   these packages and their dependencies
#   fetch_packages.sh THIRD_PARTY_DIR SUITE ARCH DIR kernel PATTERN     the newest kernel whose package name matches
# A mirror may list a version whose files it lacks. The next older version is taken then.
suite=$2 arch=$3 dir=$(realpath -m "$4") request=$5
# shellcheck source=/dev/null
. "$(dirname "$0")/../../embedded/third_party/source.sh"
shift 5
apt_for "$suite" "$arch"
APT+=(-oDebug::NoLocking=1 -oDir::Cache::pkgcache=pkgcache.bin)
mkdir -p "$dir"
cd "$dir" || exit

with_dependencies() { # NAME...
  apt-get "${APT[@]}" --no-install-recommends --print-uris -y install "$@" | awk '{sub(/_.*/, "", $2); print $2}'
}

download() { # NAME...
  local name version
  apt-get "${APT[@]}" download "$@" 2>>fetch.log && return
  for name; do
    for version in $(apt-cache "${APT[@]}" madison "$name" | awk '{print $3}'); do
      compgen -G "${name}_*.deb" >/dev/null || apt-get "${APT[@]}" download "$name=$version" 2>>fetch.log || true
    done
    compgen -G "${name}_*.deb" >/dev/null || { echo "the mirror has no file for $name ($suite, $arch)" >&2; return 1; }
  done
}

if [ "$request" = packages ]; then
  names=$(with_dependencies "$@")
  # shellcheck disable=SC2086 # one argument for each name
  download $names
  exit
fi
for image in $(apt-cache "${APT[@]}" pkgnames linux-image- | grep -Ex "$1" | sort -Vr); do
  # Since Debian 14 the kernel and its modules are packages of their own.
  mapfile -t parts < <(apt-cache "${APT[@]}" depends "$image" | awk '$1 == "Depends:" && $2 ~ /^linux-(base|binary|modules)-[0-9]/ {print $2}')
  download "$image" "${parts[@]}" && exit
  rm -f ./*.deb
done
echo "no kernel that matches $1 could be downloaded from Debian $suite: see $dir/fetch.log" >&2
exit 1
