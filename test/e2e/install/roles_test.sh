#!/bin/bash
# A hub with a witness beside it under systemd, and a site under OpenRC that is installed from the package's files.
. "$(dirname "$0")/machine.sh"
prepare
lan
boot hub 2 systemd
boot shop 3 openrc
boot blank 4 systemd
cp "$top/install.sh" "$www/"
release "$www/v1" v0.1.0 "$skerry"
mkdir -p "$(root_of shop)/usr/share/skerry"
cp "$top/install.sh" "$(root_of shop)/usr/share/skerry/"
cp "$skerry" "$(root_of shop)/usr/bin/skerry"

says() { case $out in *"$1"*) ;; *) fail "does not say \"$1\": $out" ;; esac; }
install_on_hub() { out=$(piped hub dash SKERRY_RELEASE_URL="$site/v1" -- "$@" 2>&1) || fail "install.sh $*: $out"; }
install_site() { # TOKEN [VARIABLE=value...]
  out=$(on shop "${@:2}" /usr/share/skerry/install.sh --disable-agent --hub https://10.99.0.2:7443 --hub-token "$1" 2>&1)
}
site_process() { on shop cat /run/skerry/ready 2>/dev/null; }
site_restarted() { [ -n "$(site_process)" ] && [ "$(site_process)" != "$1" ]; }

step "a hub and a witness"
install_on_hub hub
says "the API answers"
install_on_hub witness
says "the witness is listening"
[ "$(on hub systemctl is-active skerry-hub skerry-witness | xargs)" = "active active" ] || fail "the services do not run"
[ "$(on hub skerry witness token)" = "$(on hub cat /var/lib/private/skerry-witness/token)" ] || fail "the witness's token"

step "a site is done only when it has reached its hub"
token=$(on hub skerry hub token create shop | grep -o 'K10[^ ]*') || fail "no token for a site"
install_site "${token%??}zz" INSTALL_SKERRY_TIMEOUT=8 && fail "a wrong token was accepted: $out"
says "this site has not reached its hub https://10.99.0.2:7443"
install_site "$token" HTTPS_PROXY=http://me:hunter2@127.0.0.1:9 NO_PROXY=10.99.0.2 || fail "the site: $out"
says "site is connected to its hub"
on shop grep -q hunter2 /etc/skerry/skerry.env || fail "the proxy was not kept"
on shop grep -qe hunter2 -e K10 /etc/init.d/skerry && fail "a credential is in the service's script"

step "a machine that enrolls is done when the hub has it in its queue"
token=$(on hub skerry hub machines token) || fail "no enrollment token"
out=$(piped blank dash SKERRY_RELEASE_URL="$site/v1" -- --enroll https://10.99.0.2:7443 --tpm off \
  --hub-ca-hash "$(on hub skerry hub machines ca-hash)" --enroll-token "$token" 2>&1) || fail "enrollment: $out"
says "fingerprint $(on hub skerry hub machines | awk '/Pending/ { print $1 }'): waiting for approval"
on blank grep -qF "$token" /etc/systemd/system/skerry.service && fail "the token is in the unit"
out=$(on blank skerry status 2>&1) && fail "a waiting machine is healthy: $out"
says "fingerprint"
out=$(on blank skerry-uninstall.sh 2>&1) || fail "uninstall of the waiting machine: $out"

step "the package's executable is used in place, and left to apt"
[ "$(on shop readlink /usr/local/bin/kubectl)" = /usr/bin/skerry ] || fail "the link kubectl"
out=$(on shop skerry upgrade 2>&1) && fail "skerry upgrade ran: $out"
says "apt install"
pid=$(site_process)
out=$(on shop /usr/share/skerry/install.sh package-upgraded 2>&1) || fail "package-upgraded: $out"
until_ok 60 site_restarted "$pid" || fail "an upgrade of the package did not restart the service"
out=$(on shop /usr/share/skerry/install.sh package-removed 2>&1) || fail "package-removed: $out"
[ -z "$(site_process)$(on shop ls /usr/local/bin)" ] || fail "the service or its scripts outlive the package"
on shop test -e /var/lib/skerry/server || fail "removing the package removed the data"
out=$(on shop INSTALL_SKERRY_SKIP_START=true /usr/share/skerry/install.sh 2>&1) || fail "setting it up again: $out"
says "keeping the configuration"

step "remove"
out=$(on shop skerry-uninstall.sh 2>&1) || fail "uninstall of the site: $out"
on shop test -x /usr/bin/skerry -a -x /usr/share/skerry/install.sh || fail "uninstall removed the package's files"
out=$(on hub skerry-hub-uninstall.sh 2>&1) || fail "uninstall of the hub: $out"
says "kept /var/lib/skerry/server-uninstalled" # The hub still has the Site.
on hub test -s /var/lib/skerry/server-uninstalled/state.db || fail "the datastore of a hub with a Site is gone"
on hub rm -r /var/lib/skerry/server-uninstalled
on hub rmdir /var/lib/skerry
[ "$(on hub systemctl is-active skerry-witness)" = active ] || fail "the witness went with the hub"
out=$(on hub skerry-witness-uninstall.sh 2>&1) || fail "uninstall of the witness: $out"
for name in hub shop blank; do
  left=$(on $name find /usr/local/bin /etc /var/lib -xdev \( -name '*skerry*' -o -name kubectl \))
  [ -z "$left" ] || fail "uninstall left on $name: $left"
done
echo "passed"
