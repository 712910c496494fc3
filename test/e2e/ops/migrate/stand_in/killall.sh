#!/bin/sh
# Has the effects of k3s-killall.sh.
data=${K3S_DATA_DIR:-/var/lib/rancher/k3s}
PATH=$PATH:$data/data/current/bin:$data/data/current/bin/aux

with_descendants() {
  for process; do
    echo "$process"
    # shellcheck disable=SC2046
    with_descendants $(pgrep -P "$process")
  done
}

find /etc/systemd/system -maxdepth 1 -name 'k3s*.service' -xtype f ! -empty -printf '%f\n' | xargs -r systemctl stop
# shellcheck disable=SC2046
with_descendants $(pgrep -f "$data/data/[^/]*/bin/containerd-shim") | xargs -r kill -KILL

cut -d' ' -f2 /proc/self/mounts | grep -E '^(/run/k3s|/var/lib/kubelet/(pods|plugins)|/run/netns/cni-)' | sort -r | while read -r point; do
  umount -f "$point" && rm -rf "$point"
done
ip netns list | awk '/cni-/ {print $1}' | xargs -r -n 1 ip netns delete
for link in $(ls /sys/class/net/cni0/brif 2>/dev/null) cni0 flannel.1 flannel-v6.1 kube-ipvs0 flannel-wg flannel-wg-v6; do
  ip link delete "$link" 2>/dev/null
done
rm -rf /var/lib/cni
for tables in iptables ip6tables; do
  $tables-save | awk '!/KUBE-|CNI-/ && tolower($0) !~ /flannel/' | $tables-restore
done
