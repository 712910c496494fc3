#!/bin/bash
# Runs other_kernel.py under Debian's User Mode Linux, which has what many a machine's kernel lacks: project quotas, NFS, iSCSI.
# The guest sees this machine's files and changes none. Packages are unpacked into CACHE_DIR, not installed.
#   SKERRY=... TEST_TOOLS=... other_kernel.sh CACHE_DIR
set -eu
[ $# = 1 ] || { echo "usage: ${0##*/} CACHE_DIR" >&2; exit 2; }
mkdir -p "$1"
cache=$(realpath "$1") here=$(realpath "$(dirname "$0")")
root=$cache/root
if [ ! -e "$cache/whole" ]; then
  mkdir -p "$root"/usr/{bin,sbin,lib}
  for name in bin sbin lib; do ln -sfn "usr/$name" "$root/$name"; done
  apt-get -s install --reinstall --no-install-recommends user-mode-linux kmod nfs-kernel-server open-iscsi tgt |
    awk '/^Inst/ && $2 !~ /systemd|udev/ {print $2}' | (cd "$cache" && xargs apt-get -qq download)
  for package in "$cache"/*.deb; do dpkg --fsys-tarfile "$package" | tar -x --keep-directory-symlink -C "$root"; done
  ln -sfn uml/modules "$root/usr/lib/modules"
  touch "$cache/whole"
fi
work=$(mktemp -d "${TMPDIR:-/tmp}/other-kernel.XXXXXX")
trap 'rm -rf "$work"' EXIT
truncate -s 2G "$work/disk"
mkfs.ext4 -q -E lazy_journal_init=1 "$work/disk"
mkdir "$work/top"

cat >"$work/init" <<GUEST
#!/bin/sh
export PATH=/usr/sbin:/usr/bin TMPDIR=/mnt SKERRY="$(realpath "$SKERRY")" TEST_TOOLS="$(realpath "$TEST_TOOLS")"
busybox insmod "$root"/usr/lib/modules/*/kernel/fs/overlayfs/overlay.ko
mount -t tmpfs tmpfs "$work/top" && cd "$work/top" && mkdir upper work new packages
busybox mount -t hostfs -o "$root" none packages
mount -t overlay -o lowerdir=packages:/,upperdir=upper,workdir=work overlay new
cd new && mkdir old && pivot_root . old
mount -t proc proc /proc; mount -t sysfs sys /sys; mount -t devtmpfs dev /dev; mount -t tmpfs run /run
mount -t cgroup2 cgroup2 /sys/fs/cgroup; mount -o noinit_itable /dev/ubda /mnt
modprobe -a loop quota_v2 sd_mod iscsi_tcp nfsd
python3 -u "$here/other_kernel.py"
echo "RESULT \$?"
busybox poweroff -f
GUEST
chmod +x "$work/init"
# In a session of its own: when it ends, it kills its process group.
setsid -w timeout 900 "$root/usr/bin/linux.uml" mem=512M quiet root=/dev/root rootfstype=hostfs ro "ubd0=$work/disk" "init=$work/init" \
  "uml_dir=$work" con=null con0=null,fd:1 </dev/null 2>&1 | tee "$work/console"
grep -q '^RESULT 0' "$work/console"
