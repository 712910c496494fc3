#!/bin/bash
# The Debian package on a clean machine with systemd: it runs the demo, an upgrade restarts the service under the running
# pods, and removing it stops them and keeps the data. With DIST_WANTED=1 it is the package in $DIST, else one of $SKERRY.
# shellcheck source=../e2e/install/machine.sh
. "$(dirname "$0")/../e2e/install/machine.sh"
prepare
lan
boot shop 2 systemd
root=$(root_of shop)
arch=$(dpkg --print-architecture)

package() { # VERSION EXECUTABLE
  "$top/test/dist/make_deb.sh" "$root/root/$1.deb" "$arch" "$1" "$2" "$top/LICENSE" "$top/install.sh" || fail "make_deb.sh"
}
run() { out=$(on shop "$@" 2>&1) || fail "$*: $out"; }
service_pid() { on shop systemctl show --value -p MainPID skerry; }
restarted() { [ "$(service_pid)" != "$before" ] && on shop systemctl is-active skerry; }
demo_answers() { [ -n "$(on shop curl -fsS -m 2 "http://$service_ip/")" ]; }

if [ -n "${DIST_WANTED:-}" ]; then
  cp "$DIST"/skerry_*_"$arch".deb "$root/root/v0.1.0.deb" || fail "no package in $DIST"
else
  package v0.1.0 "$skerry"
fi
mkdir -p "$root"/var/lib/dpkg/{info,updates}
touch "$root/var/lib/dpkg/status"

step "installing the package starts nothing"
run dpkg -i /root/v0.1.0.deb
[ ! -e "$root/etc/systemd/system/skerry.service" ] || fail "the package has set up a service"
run dpkg --verify skerry
[ -z "$out" ] || fail "dpkg --verify: $out"

step "its install.sh sets up a server, which runs the demo"
run /usr/share/skerry/install.sh
[ "$(on shop readlink "/proc/$(service_pid)/exe")" = /usr/bin/skerry ] || fail "the service does not run the packaged executable"
import shop
cp "$top/test/demo/demo.yaml" "$root/root/"
run kubectl apply -f /root/demo.yaml
run kubectl rollout status deployment/demo --timeout=120s
service_ip=$(on shop kubectl get service demo -o 'jsonpath={.spec.clusterIP}')
until_ok 60 demo_answers || fail "the demo does not answer"
pods=$(process_of shop demo-server)
[ -n "$pods" ] || fail "the demo has no processes"

step "a newer package restarts the service and not the pods"
before=$(service_pid)
package v99.0.0 "$root/usr/bin/skerry"
run dpkg -i /root/v99.0.0.deb
until_ok 60 restarted || fail "the service still runs the old executable"
until_ok 60 on shop kubectl get --raw /readyz || fail "the server did not come back"
[ "$(process_of shop demo-server)" = "$pods" ] || fail "the pods were restarted"
until_ok 60 demo_answers || fail "the demo does not answer after the upgrade"

step "removing the package stops everything and keeps the data"
run dpkg -r skerry
[ "$(service_pid)" = 0 ] || fail "the service still runs"
[ -z "$(process_of shop demo-server)" ] || fail "pods still run"
[ ! -L "$root/usr/local/bin/kubectl" ] || fail "the link kubectl is left"

step "installed again, the cluster has its Deployment"
run dpkg -i /root/v0.1.0.deb
run /usr/share/skerry/install.sh
until_ok 120 demo_answers || fail "the demo does not answer after reinstalling"
run /usr/local/bin/skerry-uninstall.sh
[ -x "$root/usr/bin/skerry" ] || fail "the uninstall script removed a file of the package"
