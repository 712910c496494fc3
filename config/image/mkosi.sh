#!/bin/bash
# Runs mkosi in a Debian 13 root, with only the given directories of the host. It needs a mount namespace of its own:
#   unshare --mount mkosi.sh ROOT HOST_DIR:NAME... -- ARGUMENT...      each HOST_DIR appears as /srv/NAME
set -euo pipefail
root=$1
shift
mount --bind "$root" "$root"
for directory in dev proc sys; do
  mount --rbind "/$directory" "$root/$directory"
done
cp --remove-destination /etc/resolv.conf /etc/hosts "$root/etc/"
cp /etc/ssl/certs/ca-certificates.crt "$root/etc/ssl/certs/"
while [ "$1" != -- ]; do
  mount --mkdir --bind "${1%:*}" "$root/srv/${1##*:}"
  shift
done
shift
# mkosi's own sandbox does not work in a chroot.
cd "$root"
pivot_root . mnt
umount --lazy /mnt
exec env -u TMPDIR -u PYTHONPATH HOME=/root LC_ALL=C.UTF-8 mkosi "$@"
