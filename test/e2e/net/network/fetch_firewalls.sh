#!/bin/bash
# fetch_firewalls.sh DIR: unpacks this distribution's ufw and firewalld into DIR/usr and DIR/etc.
set -euo pipefail
out=$(realpath -m "$1")
wanted=$(sha256sum <"$0")
[ "$(cat "$out/stamp" 2>/dev/null)" != "$wanted" ] || exit 0
rm -rf "$out"
mkdir -p "$out/deb"
(cd "$out/deb" && apt-get download -qq ufw firewalld python3-firewall 2>fetch.log) || {
  cat "$out/deb/fetch.log" >&2
  exit 1
}
for package in "$out"/deb/*.deb; do dpkg -x "$package" "$out"; done
if [ -d "$out/lib" ]; then cp -a "$out/lib" "$out/usr/"; fi
rm -rf "${out:?}/deb" "${out:?}/lib"
# What the packages' installation scripts do.
cp "$out"/usr/share/ufw/iptables/*.rules "$out/usr/share/ufw/ufw.conf" "$out/etc/ufw/"
actions=$out/usr/share/polkit-1/actions/org.fedoraproject.FirewallD1
cp "$actions.server.policy.choice" "$actions.policy"
echo "$wanted" >"$out/stamp"
