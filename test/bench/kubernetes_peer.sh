# shellcheck shell=bash
# Sourced by the benchmarks that run Kubernetes beside Skerry.
#   KUBERNETES  A directory with kube-apiserver and etcd. Without it, conda-forge's kube-apiserver and Debian's newest etcd are
#               unpacked among the test tools.
fail() { echo "$*" >&2; exit 1; }

# Exports the directory with both programs as BENCH_KUBERNETES, and prints their versions.
provide_kubernetes() {
  local program
  BENCH_KUBERNETES=$(realpath -m "${KUBERNETES:-$TEST_TOOLS/kubernetes/bin}")
  export BENCH_KUBERNETES
  if [ -z "${KUBERNETES:-}" ]; then
    if [ ! -x "$BENCH_KUBERNETES/kube-apiserver" ]; then
      command -v micromamba >/dev/null ||
        fail "Kubernetes is missing. Install micromamba, set KUBERNETES to a directory with kube-apiserver and etcd, or set PEERS=none."
      micromamba create -q -y -p "${BENCH_KUBERNETES%/bin}" --override-channels -c conda-forge kubernetes-server=1.34 ||
        fail "micromamba could not install kubernetes-server 1.34. Set KUBERNETES to a directory with kube-apiserver and etcd."
    fi
    # conda-forge's etcd is too old for consistent lists from the watch cache.
    "$(dirname "${BASH_SOURCE[0]}")/fetch_debian.sh" "$TEST_TOOLS" etcd ||
      fail "Debian's etcd could not be fetched. Set KUBERNETES to a directory with kube-apiserver and etcd."
    ln -sfr "$TEST_TOOLS/etcd/usr/bin/etcd" "$BENCH_KUBERNETES/etcd"
  fi
  for program in kube-apiserver etcd; do
    [ -x "$BENCH_KUBERNETES/$program" ] || fail "$BENCH_KUBERNETES has no $program"
    "$BENCH_KUBERNETES/$program" --version | sed -n '1s/^/# /p'
  done
}
