#!/bin/bash
# Runs a test of this folder under Debian's kernel, which has WireGuard, in qemu (without KVM, so some minutes).
# The guest sees this machine's files and changes none. Needs qemu-system-x86 and busybox-static.
#   SKERRY=... TEST_TOOLS=... other_kernel.sh CACHE_DIR TEST
set -eu
[ $# = 2 ] || { echo "usage: ${0##*/} CACHE_DIR TEST" >&2; exit 2; }
mkdir -p "$1"
cache=$(realpath "$1")
if [ ! -e "$cache/whole" ]; then
  package=$(apt-cache search --names-only '^linux-image-6[.]1[.]0-[0-9]+-amd64$' | cut -d' ' -f1 | sort -V | tail -n 1)
  (cd "$cache" && apt-get -qq download "$package")
  dpkg --fsys-tarfile "$cache"/linux-image-*.deb | tar -x -C "$cache" --wildcards './boot/vmlinuz-*' '*/modules.builtin' '*/modules.order' \
    '*/kernel/'{net,lib,crypto,arch,fs/{9p,netfs,fscache,overlayfs},drivers/{virtio,net/{veth.ko,vxlan,wireguard}}}
  version=$(basename "$cache"/lib/modules/*)
  busybox depmod -n -b "$cache" "$version" >"$cache/lib/modules/$version/modules.dep"
  busybox depmod -b "$cache" "$version"
  touch "$cache/whole"
fi
work=$(mktemp -d "${TMPDIR:-/tmp}/network-kernel.XXXXXX")
trap 'rm -rf "$work"' EXIT
mkdir -p "$work"/guest/{bin,sbin,proc,host,top,new}
cp -r "$cache/lib" "$work/guest/"
cp "$(command -v busybox)" "$work/guest/bin/busybox"
cp "$SKERRY" "$work/guest/bin/skerry"
ln -s ../bin/busybox "$work/guest/sbin/modprobe"
cat >"$work/guest/init" <<GUEST
#!/bin/busybox sh
busybox mount -t proc proc /proc
for module in virtio_pci 9pnet_virtio 9p overlay; do busybox modprobe \$module; done
busybox mount -t 9p -o ro,trans=virtio,cache=loose,msize=512000 host /host
busybox mount -t tmpfs tmpfs /top && busybox mkdir /top/upper /top/work
busybox mount -t overlay -o lowerdir=/host,upperdir=/top/upper,workdir=/top/work overlay /new
busybox cp -r /lib/modules /new/lib/ && busybox cp /bin/* /new/opt/ && busybox ln -sf /opt/busybox /new/sbin/modprobe
busybox cp /second /new/opt/
exec busybox switch_root /new /bin/sh /opt/second
GUEST
cat >"$work/guest/second" <<GUEST
export PATH=/usr/sbin:/usr/bin TMPDIR=/mnt SKERRY=/opt/skerry TEST_TOOLS="$(realpath "$TEST_TOOLS")"
mount -t proc proc /proc; mount -t sysfs sys /sys; mount -t devtmpfs dev /dev; mount -t tmpfs run /run; mount -t tmpfs mnt /mnt
mount -t cgroup2 cgroup2 /sys/fs/cgroup; mount --make-rshared /
echo "Linux \$(uname -r)"
python3 -u "$(realpath "$2")"
echo "RESULT \$?"
/opt/busybox poweroff -f
GUEST
chmod +x "$work/guest/init"
(cd "$work/guest" && find . | busybox cpio -o -H newc 2>/dev/null) >"$work/initrd"
timeout 1200 qemu-system-x86_64 -accel tcg,thread=multi -cpu max -smp 2 -m 2048 -nographic -no-reboot -nodefaults -serial stdio \
  -virtfs local,path=/,mount_tag=host,security_model=none,readonly=on,multidevs=remap -kernel "$cache"/boot/vmlinuz-* -initrd "$work/initrd" \
  -append "console=ttyS0 quiet panic=-1 rdinit=/init mitigations=off" </dev/null 2>&1 | tee "$work/console"
grep -q '^RESULT 0' "$work/console" && ! grep -q '^skipped' "$work/console"
