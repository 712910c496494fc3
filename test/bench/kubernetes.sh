#!/bin/bash
# Provides the peers of kubernetes.cc, and runs it.
#   PEERS       The peers to run beside Skerry (default: kubernetes,nginx). With PEERS=none, Skerry is measured alone.
#   KUBERNETES  A directory with kube-apiserver and etcd. See kubernetes_peer.sh.
set -eu
: "${BENCH:?}" "${TEST_TOOLS:?}"
. "$(dirname "$0")/kubernetes_peer.sh"
peers=${PEERS:-kubernetes,nginx}
export BENCH_KUBERNETES='' BENCH_NGINX=''
for peer in ${peers//,/ }; do
  case $peer in
  kubernetes) provide_kubernetes ;;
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
