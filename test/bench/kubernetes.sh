#!/bin/bash
# Provides the peers of kubernetes.cc, and runs it.
#   PEERS       The peers to run beside Skerry (default: kubernetes,nginx). With PEERS=none, Skerry is measured alone.
#   KUBERNETES  A directory with kube-apiserver and etcd. Without it, micromamba installs them from conda-forge among the test tools.
set -eu
: "${BENCH:?}" "${TEST_TOOLS:?}"
fail() { echo "$*" >&2; exit 1; }
peers=${PEERS:-kubernetes,nginx}
export BENCH_KUBERNETES='' BENCH_NGINX=''
for peer in ${peers//,/ }; do
  case $peer in
  kubernetes)
    BENCH_KUBERNETES=$(realpath -m "${KUBERNETES:-$TEST_TOOLS/kubernetes/bin}")
    if [ -z "${KUBERNETES:-}" ] && [ ! -x "$BENCH_KUBERNETES/kube-apiserver" ]; then
      command -v micromamba >/dev/null ||
        fail "Kubernetes is missing. Install micromamba, set KUBERNETES to a directory with kube-apiserver and etcd, or set PEERS=nginx."
      micromamba create -q -y -p "${BENCH_KUBERNETES%/bin}" --override-channels -c conda-forge kubernetes-server=1.34 etcd ||
        fail "micromamba could not install kubernetes-server 1.34 and etcd. Set KUBERNETES to a directory with kube-apiserver and etcd."
    fi
    for program in kube-apiserver etcd; do
      [ -x "$BENCH_KUBERNETES/$program" ] || fail "$BENCH_KUBERNETES has no $program"
      "$BENCH_KUBERNETES/$program" --version | sed -n '1s/^/# /p'
    done
    ;;
  nginx)
    BENCH_NGINX=$(realpath -m "$TEST_TOOLS/bench/usr/sbin/nginx")
    [ -x "$BENCH_NGINX" ] || "$(dirname "$0")/../tools/fetch_tools.sh" "$TEST_TOOLS" "${SKERRY_THIRD_PARTY_DIR:-}" nginx
    ;;
  none) ;;
  *) fail "PEERS has the unknown name \"$peer\": use kubernetes, nginx or none" ;;
  esac
done
# OpenSSL's own defaults for all, since a machine's choice of curves would change the cost of handshakes.
OPENSSL_CONF=/dev/null exec "$BENCH" --test-case=kubernetes --no-version
