#!/bin/bash
# Installs what the build and the tests need, all of it from Debian. Quick when everything is there.
# GCC 16 and, for lint, Node.js 26 must be installed already: no stable Debian release has them.
build=(make binutils ccache mold clang-22 llvm-22 lld-22 nasm tcl libclang-rt-22-dev python3 python3-yaml pkg-config
  libtool automake autoconf dpkg-dev zstd xz-utils git ca-certificates util-linux libc6-dev)
lint=(clang-tidy-22 clang-format mypy)
tests=(busybox-static curl jq openssl iproute2 libc-bin shellcheck dash nftables bpftool procps strace iptables tinyproxy-bin socat dnsmasq-base)
tests+=(python3-grpcio python3-protobuf)
tests+=(python3-kubernetes python3-websocket tzdata)
tests+=(python3-cryptography) # for simulated machines that enroll
tests+=(python3-botocore) # checks the signatures of requests to S3
tests+=(chromium) # for the web page
tests+=(e2fsprogs xfsprogs mount)
tests+=(dbus-daemon dbus-system-bus-common python3-dbus python3-gi gir1.2-glib-2.0 python3-nftables) # for firewalld, which is only unpacked
tests+=(apache2-utils) # htpasswd
tests+=(testssl.sh)
tests+=(swtpm swtpm-tools) # a TPM
tests+=(default-jdk-headless) # for a JAR as a host program
tests+=(qemu-utils bzip2) # disk images to import
tests+=(runc) # another OCI runtime
tests+=(podman) # runs the container image
tests+=(valgrind) # counts instructions for test/budgets
tests+=(zsh fish) # for the completion scripts
tests+=(openssh-client gpg gpg-agent) # keys, and signed commits
tests+=(rpm skopeo) # build and push a release
if [ "$(dpkg --print-architecture)" = amd64 ]; then # virtual machines, and what builds their guest
  tests+=(qemu-system-x86 ovmf syslinux syslinux-common syslinux-efi mtools fdisk kmod)
fi
# `deps.sh machines`: also what `make test-machines` needs.
[ "${1:-}" != machines ] || tests+=(qemu-system-x86 qemu-system-arm dnsmasq-base kmod)
# `deps.sh debian-guest`: also what builds the guest of `make test-debian-vm`.
[ "${1:-}" != debian-guest ] || tests+=(debootstrap)
# `deps.sh demo`: only what `make up` needs.
if [ "${1:-}" = demo ]; then
  lint=() tests=(busybox-static curl iproute2 procps)
fi
# `deps.sh image [FOREIGN_ARCH [PACKAGE...]]`: only what `make image` needs.
if [ "${1:-}" = image ]; then
  lint=() tests=(mmdebstrap debian-archive-keyring fdisk mount openssl openssh-client "${@:3}")
  [ -z "${2:-}" ] || tests+=(qemu-user-static)
fi
missing=$(dpkg-query -W -f='${Package} ${Status}\n' "${build[@]}" "${lint[@]}" "${tests[@]}" 2>/dev/null |
  awk '/ok installed/ {print $1}' | sort -u |
  comm -13 - <(printf '%s\n' "${build[@]}" "${lint[@]}" "${tests[@]}" | sort -u))
[ -n "$missing" ] || exit 0
echo "installing:" $missing
[ "$(id -u)" = 0 ] || { echo "make deps must be run as root" >&2; exit 1; }
export DEBIAN_FRONTEND=noninteractive
apt-get -qq update || echo "apt-get update was incomplete, going on" >&2
apt-get -qq install -y --no-install-recommends $missing
