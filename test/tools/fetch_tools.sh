#!/bin/bash
# Programs that only the tests need, unpacked from Debian packages into DIR/bin without being installed (a kubectl
# may be there already): kubectl-1.20 (SPDY), kubectl-1.32 and kubectl-1.36 (WebSocket), docker-registry, etcd, pebble; DIR/alertmanager, DIR/cni, DIR/redis, DIR/postgresql, DIR/sqlite, DIR/sshd and DIR/sysupdate.
# Debian 12 has no cosign, flux, helm, minio, otel-tui or sops. They come from conda-forge if micromamba is installed.
#   fetch_tools.sh DIR [THIRD_PARTY_DIR]
# DIR/k3s-host and DIR/kubernetes hold the parts of the stand-in for k3s (test/e2e/ops/migrate).
# With a third word, `qemu`: the user-mode emulators of the other architectures instead; `kubectl`: only DIR/bin/kubectl;
# `nginx`: only DIR/bench, with nginx and wrk; `ruff`: only DIR/bin/ruff.
out=$(realpath -m "${1:-build/test-tools}") what=${3:-}
set -- "$(realpath -m "${2:-build/third_party}")"
. "$(dirname "$0")/../../embedded/third_party/source.sh"
mkdir -p "$out/bin" "$out/deb"

unpack() { # SUITE PACKAGE [PACKAGE]...: all into $out/deb/PACKAGE/root
  local suite=$1 package dir=$out/deb/$2
  apt_for "$suite"
  rm -rf "$dir"
  mkdir -p "$dir"
  # The host may have a newer version installed, which apt would choose.
  (cd "$dir" && apt-get "${APT[@]}" -oDir::State::status=/dev/null download "${@:2}" >fetch.log 2>&1) || {
    cat "$dir/fetch.log" >&2
    echo "could not download ${*:2} ($suite)" >&2
    return 1
  }
  for package in "$dir"/*.deb; do dpkg -x "$package" "$dir/root" || return 1; done
}
fetch() { # SUITE PACKAGE PATH_IN_PACKAGE NAME [PATH NAME]...
  local package=$2 dir=$out/deb/$2
  [ ! -x "$out/bin/$4" ] || return 0
  unpack "$1" "$2" || return 1
  shift 2
  while [ $# -gt 0 ]; do
    install -m 755 "$dir/root/$1" "$out/bin/.$2"
    mv "$out/bin/.$2" "$out/bin/$2"
    shift 2
  done
  rm -rf "$dir"
}
fetch_tree() { # NAME PACKAGE...: a program with those of its libraries that a machine with a compiler may lack
  [ ! -d "$out/$1" ] || return 0
  unpack "${SUITE:-bookworm}" "${@:2}" && mv "$out/deb/$2/root" "$out/$1" && rm -rf "$out/deb/$2"
}
fetch_from_conda_forge() { # PACKAGE=VERSION NAME [NAME_IN_PACKAGE]
  [ ! -x "$out/bin/$2" ] || return 0
  if ! command -v micromamba >/dev/null; then
    echo "The tests that need $2 will be skipped. Install micromamba, or copy $2 to $out/bin." >&2
    return 0
  fi
  rm -rf "$out/conda"
  micromamba create --quiet --yes --prefix "$out/conda" --override-channels --channel conda-forge "$1" >/dev/null &&
    install -m 755 "$out/conda/bin/${3:-$2}" "$out/bin/.$2" && mv "$out/bin/.$2" "$out/bin/$2" && rm -rf "$out/conda"
}
fetch_kubernetes() {
  [ ! -d "$out/kubernetes" ] || return 0
  if ! command -v micromamba >/dev/null; then
    echo "The tests of the migration from k3s will be skipped. Install micromamba." >&2
    return 0
  fi
  rm -rf "$out/conda"
  micromamba create --quiet --yes --prefix "$out/conda" --override-channels --channel conda-forge --no-deps \
    kubernetes-server=1.34.3 kubernetes-node=1.34.3 >/dev/null &&
    mkdir "$out/conda/chosen" && mv "$out"/conda/bin/{kube-apiserver,kube-controller-manager,kube-scheduler,kube-proxy,kubelet} "$out/conda/chosen" &&
    mv "$out/conda/chosen" "$out/kubernetes" && rm -rf "$out/conda"
}
# No stable Debian release has kubectl 1.36. Testing keeps it for a while after unstable has moved to the next version.
fetch_kubectl_136() {
  local suite kubectl=$out/bin/kubectl-1.36
  [ -z "${KUBECTL_136:-}" ] || install -m 755 "$KUBECTL_136" "$kubectl" || return 1
  for suite in sid testing; do
    fetch $suite kubectl/$suite usr/bin/kubectl kubectl-1.36 || continue
    [[ $("$kubectl" version --client) != *"Client Version: v1.36."* ]] || return 0
    rm "$kubectl"
  done
  echo "Cannot get kubectl 1.36 from Debian unstable or testing. The tests compare with exactly this minor version." >&2
  echo "Set KUBECTL_136 to the path of one, and run make again." >&2
  return 1
}
failed=0
if [ "$what" = nginx ]; then
  fetch_tree bench nginx wrk libluajit-5.1-2 libluajit-5.1-common
  exit
fi
if [ "$what" = ruff ]; then
  # Only Debian unstable has it, so it runs with that suite's C library.
  SUITE=sid fetch_tree linters ruff libc6 libgcc-s1
  libraries=$(echo "$out"/linters/usr/lib/*-linux-gnu*)
  printf '#!/bin/sh\nexec "%s" --library-path "%s" "%s" "$@"\n' "$(echo "$libraries"/ld-linux*)" "$libraries" "$out/linters/usr/bin/ruff" >"$out/bin/ruff"
  chmod 755 "$out/bin/ruff"
  exit
fi
if [ "$what" = qemu ]; then
  files=()
  for program in x86_64 aarch64 arm; do files+=("usr/bin/qemu-$program-static" "qemu-$program-static"); done
  fetch bookworm qemu-user-static "${files[@]}" # Debian 13's package has only links.
  exit
fi
fetch trixie kubectl/trixie usr/bin/kubectl kubectl-1.32 && ln -sf kubectl-1.32 "$out/bin/kubectl" || failed=1
[ "$what" != kubectl ] || exit $failed
fetch bookworm kubernetes-client/bookworm usr/bin/kubectl kubectl-1.20 || failed=1
fetch_kubectl_136 || failed=1
# The public suite of the Common Expression Language.
if [ ! -d "$out/cel" ]; then
  if unpack sid golang-cel-expr-dev/sid; then
    mv "$out/deb/golang-cel-expr-dev/sid/root/usr/share/gocode/src/cel.dev/expr/tests/simple/testdata" "$out/cel"
    rm -rf "$out/deb/golang-cel-expr-dev"
  else
    failed=1
  fi
fi
fetch bookworm docker-registry/bookworm usr/bin/docker-registry docker-registry || failed=1
fetch bookworm etcd-server/bookworm usr/bin/etcd etcd || failed=1
fetch bookworm pebble/bookworm usr/bin/pebble pebble usr/bin/pebble-challtestsrv pebble-challtestsrv || failed=1
fetch_from_conda_forge cosign=2.6 cosign-2 cosign || failed=1
fetch_from_conda_forge cosign=3.0 cosign-3 cosign || failed=1
fetch_from_conda_forge flux=2.8 flux || failed=1
fetch_from_conda_forge kubernetes-helm=4.2 helm || failed=1
fetch_from_conda_forge minio-server=2025.01 minio || failed=1
fetch_from_conda_forge otel-tui=0.7 otel-tui || failed=1
fetch_from_conda_forge go-sops=3.13 sops || failed=1
fetch_tree cni containernetworking-plugins || failed=1
fetch_kubernetes || failed=1
fetch_tree k3s-host containerd runc iptables iproute2 libip4tc2 libip6tc2 libxtables12 libmnl0 libnftnl11 libnetfilter-conntrack3 \
  libnfnetlink0 libbpf1 libelf1 libbsd0 libmd0 netbase || failed=1
fetch_tree redis redis-tools libjemalloc2 liblzf1 || failed=1
fetch_tree postgresql postgresql-15 postgresql-client-15 libpq5 libicu72 libldap-2.5-0 || failed=1
fetch_tree sqlite sqlite3 libsqlite3-0 libreadline8 || failed=1
fetch_tree alertmanager prometheus-alertmanager || failed=1
fetch_tree prometheus prometheus || failed=1
fetch_tree sshd openssh-server libwrap0 libnsl2 libssl3 || failed=1
SUITE=trixie fetch_tree sysupdate systemd-container libsystemd-shared libc6 libacl1 libaudit1 libblkid1 libcap2 libcap-ng0 libcrypt1 \
  libfdisk1 libmount1 libpam0g libpcre2-8-0 libseccomp2 libselinux1 libssl3t64 libuuid1 libzstd1 zlib1g liblzma5 libbz2-1.0 || failed=1
rmdir "$out/deb" 2>/dev/null || true
exit $failed
