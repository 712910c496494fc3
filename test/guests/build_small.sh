#!/bin/bash
# Builds the small guest's bootable disk from Debian's kernel, syslinux and busybox. It needs no root.
#   build_small.sh OUTPUT.qcow2 THIRD_PARTY_DIR
set -euo pipefail
here=$(dirname "$(realpath "$0")") output=$(realpath -m "$1") third_party=$2
PATH=$PATH:/usr/sbin:/sbin
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

modules=(virtio_pci virtio_blk virtio_scsi virtio_net ahci ata_piix sd_mod sr_mod e1000 e1000e 8139cp button evdev
  vfat nls_cp437 nls_ascii isofs)
# Everything after the console only saves time under emulation.
arguments="console=ttyS0 quiet panic=-1 mitigations=off cryptomgr.notests no_timer_check tsc=reliable nokaslr init_on_alloc=0"
arguments+=" initcall_blacklist=tracer_init_tracefs,trace_eval_init,ftrace_check_for_weak_functions,init_kprobe_trace,jent_mod_init"

# Debian 13 compresses its kernel with zstd. Debian 12's xz would add four seconds to each boot.
unpack_kernel() {
  "$here/../machines/fetch_packages.sh" "$third_party" trixie amd64 "$work" kernel 'linux-image-6[.]12[.][0-9]+[+]deb13-amd64'
  dpkg-deb --fsys-tarfile "$work"/linux-image-*.deb | tar -x -C "$work" --wildcards './boot/vmlinuz-*' '*/modules.builtin*' '*/modules.order' \
    '*/kernel/'{crypto,lib,net/core,fs/{fat,nls,isofs},drivers/{acpi/button.*,ata,block,cdrom,input/evdev.*,scsi/{s[dr]_mod,scsi_{mod,common},virtio_scsi}.*,virtio}} \
    '*/kernel/drivers/net/'{mii.*,net_failover.*,virtio_net.*,ethernet/{intel/{e1000,e1000e},realtek}}
  ln -s usr/lib "$work/lib"
  version=$(ls "$work/lib/modules")
  find "$work/usr" -name '*.ko.xz' -exec unxz {} +
  depmod -b "$work" "$version"
}

make_initramfs() {
  local root=$work/root applet file
  mkdir -p "$root"/{bin,cidata,dev,disk,etc/acpi/PWRF,proc,sys,tmp,www/cgi-bin,"lib/modules/$version"}
  cp /bin/busybox "$root/bin/"
  for applet in $(busybox --list | grep -vx busybox); do ln -s busybox "$root/bin/$applet"; done
  install "$here/small/init" "$root/"
  install "$here/small/dhcp-event" "$root/etc/"
  install "$here/small/shut-down" "$root/bin/"
  install "$here/small/power-button" "$root/etc/acpi/PWRF/00000080"
  install "$here/small/run.cgi" "$root/www/cgi-bin/run"
  echo "hello from the guest" >"$root/www/index.html"
  # Without their type information and signatures, the modules load faster.
  for file in $(modprobe -d "$work" -S "$version" -C /dev/null -aD "${modules[@]}" | awk '$1 == "insmod" {print $2}' | sort -u); do
    objcopy -R .BTF "$file" "$root/lib/modules/$version/${file##*/}"
  done
  cp "$work/lib/modules/$version"/modules.{order,builtin,builtin.modinfo} "$root/lib/modules/$version/"
  depmod -b "$root" "$version"
  (cd "$root" && find . | busybox cpio -o -H newc -R 0:0 2>/dev/null) >"$work/initrd"
}

# One FAT partition holds the boot loaders for BIOS and UEFI, and the files that the guest keeps.
make_disk() {
  local disk=$work/disk.raw offset=$((1 << 20))
  local partition=$disk@@$offset
  truncate -s 32M "$disk"
  echo 'start=2048, type=ef, bootable' | sfdisk -q "$disk"
  dd if=/usr/lib/syslinux/mbr/mbr.bin of="$disk" conv=notrunc status=none
  mformat -i "$partition" -T $((31 * 2048)) -h 64 -s 32 -H 2048 -c 8 -v GUEST
  printf '%s\n' 'DEFAULT linux' 'LABEL linux' 'KERNEL /vmlinuz' 'INITRD /initrd' "APPEND $arguments" >"$work/syslinux.cfg"
  cp "$work"/boot/vmlinuz-* "$work/vmlinuz"
  mcopy -i "$partition" "$work"/{vmlinuz,initrd,syslinux.cfg} ::
  syslinux --install --offset $offset "$disk"
  mmd -i "$partition" ::EFI ::EFI/BOOT
  mcopy -i "$partition" /usr/lib/SYSLINUX.EFI/efi64/syslinux.efi ::EFI/BOOT/BOOTX64.EFI
  mcopy -i "$partition" /usr/lib/syslinux/modules/efi64/ldlinux.e64 "$work/syslinux.cfg" ::EFI/BOOT
  mkdir -p "${output%/*}"
  qemu-img convert -f raw -O qcow2 "$disk" "$output.new"
  mv "$output.new" "$output"
}

unpack_kernel
make_initramfs
make_disk
