#!/bin/bash
# Process 1 of a machine of k3s_machine.py, in its own namespaces: init.sh DISK NAME GROUP [SOURCE TARGET]...
# Each SOURCE is mounted read-only at TARGET. The boot continues when a line on standard input says that eth0 exists.
set -eu
disk=$1 name=$2 group=$3
shift 3
bind_read_only() { mount --bind "$1" "$2" && mount -o remount,bind,ro "$2"; }

mount --make-rprivate /
mount --bind "$disk" "$disk"
cd "$disk"
mount -t proc proc proc
mount -t sysfs sysfs sys
mount -t tmpfs -o mode=755 tmpfs run
mount -t tmpfs tmpfs tmp
while [ $# -gt 0 ]; do
  bind_read_only "$1" ".$2"
  shift 2
done

# These settings belong to the whole kernel. The kubelet insists on changing six of them, so it gets copies.
for directory in proc/sys/{fs,kernel,vm} sys/module; do bind_read_only "$directory" "$directory"; done
mkdir run/sysctl-copies
for setting in vm/{overcommit_memory,panic_on_oom} kernel/{panic,panic_on_oops,keys/root_maxkeys,keys/root_maxbytes}; do
  cat "proc/sys/$setting" >"run/sysctl-copies/${setting##*/}"
  mount --bind "run/sysctl-copies/${setting##*/}" "proc/sys/$setting"
done

if [ -e /sys/fs/cgroup/cgroup.controllers ]; then
  mount --bind "/sys/fs/cgroup/$group" sys/fs/cgroup
else
  mount -t tmpfs -o mode=755 tmpfs sys/fs/cgroup
  for hierarchy in /sys/fs/cgroup/*; do
    if [ -L "$hierarchy" ]; then
      cp -P "$hierarchy" ".$hierarchy"
    elif [ -d "$hierarchy/$group" ]; then
      mkdir ".$hierarchy"
      mount --bind "$hierarchy/$group" ".$hierarchy"
    fi
  done
fi

mount -t tmpfs -o mode=755 tmpfs dev
cp -a /dev/{null,zero,full,random,urandom,tty} dev/
cp -a /dev/null dev/kmsg
mkdir dev/pts dev/shm
mount -t devpts -o newinstance,ptmxmode=666 devpts dev/pts
mount -t tmpfs tmpfs dev/shm
ln -s pts/ptmx dev/ptmx
ln -s /proc/self/fd dev/fd
hostname "$name"

read -r address gateway
ip link set lo up
ip address add "$address/24" dev eth0
ip link set eth0 up
ip route add default via "$gateway"

pivot_root . .
umount -l .
cd /
mount --make-rshared /
exec env -i container=other PATH=/usr/sbin:/usr/bin /lib/systemd/systemd --system --log-target=journal --show-status=0 \
  --unit=multi-user.target </dev/null
