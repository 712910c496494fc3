#!/bin/bash
# Builds the disk of a Debian 12 guest that is set up like Debian's cloud images: GRUB, the cloud kernel, systemd, cloud-init and
# netplan. It also has nginx. This needs root and debootstrap, and takes a few minutes.
#   build_debian.sh OUTPUT.qcow2 THIRD_PARTY_DIR
output=$(realpath -m "$1")
command -v debootstrap >/dev/null || { echo "the Debian guest needs the package debootstrap" >&2; exit 1; }
set -- "$2"
# shellcheck source=/dev/null
. "$(dirname "$0")/../../embedded/third_party/source.sh"

mkdir -p "${output%/*}"
work=$(mktemp -d "${output%/*}/debian.XXXXXX")
trap 'rm -rf --one-file-system "$work"' EXIT
root=$work/root
packages=(linux-image-cloud-amd64 grub-pc-bin systemd-sysv systemd-resolved udev dbus cloud-init netplan.io nginx-light zstd)

# The mounts and any process that a package starts end with the command.
in_guest() { unshare --mount --pid --fork --mount-proc="$root/proc" chroot "$root" env DEBIAN_FRONTEND=noninteractive LC_ALL=C "$@"; }

install_packages() {
  unshare --mount debootstrap --variant=minbase bookworm "$root" "$(debian_mirror)" >"$work/log" 2>&1 || return
  printf '#!/bin/sh\nexit 101\n' | install /dev/stdin "$root/usr/sbin/policy-rc.d"
  echo force-unsafe-io >"$root/etc/dpkg/dpkg.cfg.d/unsafe-io"
  # The packages are downloaded first, because systemd-resolved replaces resolv.conf.
  in_guest sh -ec 'apt-get update; apt-get -dy --no-install-recommends install "$@"; apt-get -y --no-install-recommends install "$@"
    apt-get clean' sh "${packages[@]}" >>"$work/log" 2>&1
}

configure() {
  rm -rf "$root"/{usr/sbin/policy-rc.d,etc/dpkg/dpkg.cfg.d/unsafe-io,var/lib/dbus/machine-id,var/lib/apt/lists/*,usr/share/{doc,man,locale}/*}
  : >"$root/etc/machine-id"
  echo debian >"$root/etc/hostname"
  echo '127.0.0.1 localhost' >"$root/etc/hosts"
  echo 'LABEL=root / ext4 defaults 0 1' >"$root/etc/fstab"
  in_guest systemctl --quiet enable systemd-networkd
  mkdir -p "$root/boot/grub"
  printf '%s\n' 'linux /vmlinuz root=LABEL=root ro console=ttyS0' 'initrd /initrd.img' boot >"$root/boot/grub/grub.cfg"
}

# GRUB's core image follows the master boot record, where grub-install would put it. This way needs no loop device.
make_disk() {
  local disk=$work/disk.raw
  truncate -s 1537M "$disk"
  echo 'start=2048, type=83, bootable' | sfdisk -q "$disk"
  mke2fs -q -t ext4 -L root -d "$root" -E offset=$((1 << 20)),assume_storage_prezeroed=1 "$disk" 1536M
  in_guest grub-mkimage -O i386-pc -p '(hd0,msdos1)/boot/grub' biosdisk part_msdos ext2 normal linux boot >"$work/core.img"
  dd if="$work/core.img" of="$disk" seek=1 conv=notrunc status=none
  dd if="$root/usr/lib/grub/i386-pc/boot.img" of="$disk" bs=440 count=1 conv=notrunc status=none
  qemu-img convert -f raw -O qcow2 "$disk" "$work/disk.qcow2"
  mv "$work/disk.qcow2" "$output"
}

install_packages || { tail -n 30 "$work/log" >&2; exit 1; }
configure
make_disk
