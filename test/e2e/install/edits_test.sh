#!/bin/bash
# What the user wrote or edited survives install.sh and uninstall; what is as install.sh wrote it does not.
# shellcheck source=test/e2e/install/machine.sh
. "$(dirname "$0")/machine.sh"
prepare
lan
boot m 2 systemd
root=$(root_of m)
etc=$root/etc/skerry unit=$root/etc/systemd/system/skerry.service data=$root/var/lib/skerry
cp "$top/install.sh" "$www/"

# The service is written and never started.
install() {
  [ -e "$root/usr/local/bin/skerry" ] || cp "$skerry" "$root/usr/local/bin/skerry"
  out=$(piped m dash INSTALL_SKERRY_SKIP_DOWNLOAD=true INSTALL_SKERRY_SKIP_ENABLE=true "$@" 2>&1) || fail "install: $out"
}
uninstall() { out=$(on m skerry uninstall 2>&1) || fail "uninstall: $out"; }
says() { case $out in *"$1"*) ;; *) fail "does not say \"$1\": $out" ;; esac; }
edit() { for file; do echo "# mine" >>"$file"; done; }
is_gone() { for file; do [ ! -e "$file" ] || fail "${file#"$root"} is left: $out"; done; }
has_edit() { for file; do grep -qx "# mine" "$file" || fail "the edit of ${file#"$root"} is lost: $out"; done; }

step "a server can be installed as the replacement of another"
install SKERRY_TOKEN=secret -- server --server https://10.99.0.3:6443 --replace failed
grep -q -e --replace "$unit" || fail "the unit lacks --replace: $out"
uninstall

step "files that nobody edited are removed, also after they were rewritten"
install -- server --node-label a=1
install SKERRY_NODE_NAME=two -- server --node-label a=2
install HTTPS_PROXY=http://127.0.0.1:3128 NO_PROXY='*'
grep -q HTTPS_PROXY "$etc/skerry.env" || fail "the proxy was not added"
uninstall
is_gone "$etc" "$unit" "$root"/usr/local/bin/*

step "directories in a configuration drop-in count for the unit and for air-gap images"
mkdir -p "$etc/config.yaml.d"
printf 'data-dir: /mnt/disk/skerry\nimages-dir: /mnt/images\n' >"$etc/config.yaml.d/disk.yaml"
release "$root/tmp/release" v1.1.0 "$skerry"
mkdir "$root/tmp/release/images"
(cd "$root/tmp/release" && echo image >images/app.tar && sha256sum images/app.tar >>SHA256SUMS)
install_air_gap() { install INSTALL_SKERRY_SKIP_DOWNLOAD= INSTALL_SKERRY_SIGNATURE=skip SKERRY_RELEASE_URL=/tmp/release; }
install_air_gap
says "copied app.tar to /mnt/images"
grep -qx RequiresMountsFor=/mnt/disk/skerry "$unit" || fail "the unit does not wait for the disk: $(cat "$unit")"
uninstall
rm -rf "$etc"

step "a variable that is no setting keeps the configuration"
install -- server --data-dir /var/lib/moved
install SKERRY_VERSION=v1.1.0 K3S_VERSION=v1
grep -q /var/lib/moved "$unit" || fail "the unit was replaced: $out"

step "an air-gap upgrade puts its images into that service's data directory"
install_air_gap
says "copied app.tar to /var/lib/moved/agent/images"

step "a snapshot is not restored into a directory that the service does not use"
out=$(on m skerry snapshot restore latest 2>&1) && fail "a snapshot was restored: $out"
says "uses --data-dir /var/lib/moved"
out=$(on m skerry server --cluster-reset --cluster-reset-restore-path /tmp/a.db 2>&1)
says "uses --data-dir /var/lib/moved"
is_gone "$data"
out=$(on m skerry snapshot restore latest --data-dir /var/lib/moved 2>&1)
says "there is no snapshot"
ln -s moved "$data"
out=$(on m skerry snapshot restore latest 2>&1)
says "there is no snapshot"
rm "$data"
uninstall

step "unedited files of an install.sh that kept no record are removed"
install -- server
rm "$etc/installed.sha256"
uninstall
is_gone "$etc"

step "the same line again keeps edits"
install -- server --node-label a=1
edit "$etc/config.yaml" "$etc/skerry.env" "$unit" "$root/usr/local/bin/skerry-killall.sh"
install -- server --node-label a=1
says "kept /etc/skerry/skerry.env"
install HTTPS_PROXY=http://127.0.0.1:3128 NO_PROXY='*'
has_edit "$etc/config.yaml" "$etc/skerry.env" "$unit" "$root/usr/local/bin/skerry-killall.sh"

step "other arguments replace the unit, and save the edited one"
install -- server --node-label a=2
says "saved as /etc/skerry/skerry.service.saved"
grep -q a=2 "$unit" || fail "the new arguments did not arrive"
has_edit "$etc/skerry.service.saved" "$etc/skerry.env"

step "uninstall keeps edits and manifests, and names them"
mkdir -p "$data/server/manifests" "$data/server/tls" "$data/agent/pod-manifests"
mine=("$etc/config.yaml" "$etc/skerry.env" "$etc/skerry.yaml" "$data/server/manifests/app.yaml" "$data/agent/pod-manifests/pod.yaml")
edit "$unit" "${mine[@]}"
uninstall
has_edit "${mine[@]}" "$etc/skerry.service.saved" "$etc/skerry.service.saved.1" "$root/usr/local/bin/skerry-killall.sh"
for name in config.yaml skerry.env skerry.yaml; do says "kept /etc/skerry/$name"; done
says "kept /var/lib/skerry/server/manifests"
is_gone "$unit" "$data/server/tls"

step "a new installation does not overwrite what was kept"
install SKERRY_NODE_NAME=three -- server
has_edit "$etc/config.yaml" "$etc/skerry.env.saved"

step "a channel that may be cut short selects no version"
mkdir -p "$www/base/channels"
printf '#!/bin/sh\n' >"$work/program"
release "$www/base/v1.2.1" v1.2.1 "$work/program"
printf v1.2.1 >"$www/base/channels/stable"
out=$(piped m dash INSTALL_SKERRY_SKIP_ENABLE=true SKERRY_RELEASE_URL="$site/short/base" 2>&1) && fail "it was accepted: $out"
says "seems cut short"
out=$(piped m dash INSTALL_SKERRY_SKIP_ENABLE=true SKERRY_RELEASE_URL="$site/base" 2>&1) || fail "with a length it is whole: $out"
echo "passed"
