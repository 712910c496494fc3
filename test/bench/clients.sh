#!/bin/bash
# Builds client_load, provides the peer, and runs clients.py. README.md lists the variables.
set -eu
here=$(dirname "$(realpath "$0")")
. "$here/kubernetes_peer.sh"
TEST_TOOLS=$(realpath -m "${TEST_TOOLS:-$here/../../build/test-tools}")
tools=$TEST_TOOLS/client-go

build_load() (
  cd "$here/client_load"
  GOROOT=$(realpath "$tools/usr/lib/go")
  export GOROOT GOPATH=$tools/usr/share/gocode GOCACHE=$tools/cache GO111MODULE=off GOTOOLCHAIN=local GOENV=off GOFLAGS='' CGO_ENABLED=0
  changes=$("$GOROOT/bin/gofmt" -d .)
  [ -z "$changes" ] || fail "$changes"
  "$GOROOT/bin/go" vet .
  "$GOROOT/bin/go" build -buildvcs=false -o "$tools/client_load" .
)

export BENCH_KUBERNETES=''
peers=${PEERS:-kubernetes}
for peer in ${peers//,/ }; do
  case $peer in
  kubernetes) provide_kubernetes ;;
  nginx | none) ;; # kubernetes.sh reads the same variable.
  *) fail "PEERS has the unknown name \"$peer\": use kubernetes or none" ;;
  esac
done
"$here/fetch_debian.sh" "$TEST_TOOLS" client-go
if [ ! -x "$tools/client_load" ] || [ -n "$(find "$here/client_load" -newer "$tools/client_load")" ]; then
  build_load
fi
OPENSSL_CONF=/dev/null PYTHONPATH=$here/.. exec python3 "$here/clients.py" "$tools/client_load"
