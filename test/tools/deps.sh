#!/bin/bash
# Installs what the build and the tests need, all of it from Debian. Quick when everything is there.
build=(g++ make ccache mold clang llvm lld nasm tcl libclang-rt-dev python3 python3-yaml pkg-config
  libtool automake autoconf dpkg-dev zstd xz-utils git ca-certificates util-linux libc6-dev)
lint=(clang-tidy clang-format mypy)
command -v npm >/dev/null || lint+=(npm) # installs ESLint
[ "$(dpkg --print-architecture)" = armhf ] || lint+=(g++-arm-linux-gnueabihf)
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
# `deps.sh dist [ARCH...]`: also what cross-compiling a release for those architectures, or for all, takes.
dist=()
if [ "${1:-}" = dist ]; then
  for arch in amd64:x86-64-linux-gnu arm64:aarch64-linux-gnu armhf:arm-linux-gnueabihf; do
    [ $# = 1 ] || [[ " ${*:2} " == *" ${arch%%:*} "* ]] || continue
    [ "${arch%%:*}" = "$(dpkg --print-architecture)" ] || dist+=("g++-${arch#*:}")
  done
fi
# `deps.sh image [FOREIGN_ARCH [PACKAGE...]]`: only what `make image` needs.
if [ "${1:-}" = image ]; then
  lint=() tests=(mmdebstrap debian-archive-keyring fdisk mount openssl openssh-client "${@:3}")
  case ${2:-} in
    amd64) dist=(g++-x86-64-linux-gnu qemu-user-static) ;;
    arm64) dist=(g++-aarch64-linux-gnu qemu-user-static) ;;
  esac
fi
missing=$(dpkg-query -W -f='${Package} ${Status}\n' "${build[@]}" "${lint[@]}" "${tests[@]}" "${dist[@]}" 2>/dev/null |
  awk '/ok installed/ {print $1}' | sort -u |
  comm -13 - <(printf '%s\n' "${build[@]}" "${lint[@]}" "${tests[@]}" "${dist[@]}" | sort -u))
[ -n "$missing" ] || exit 0
echo "installing:" $missing
[ "$(id -u)" = 0 ] || { echo "make deps must be run as root" >&2; exit 1; }
export DEBIAN_FRONTEND=noninteractive
apt-get -qq update || echo "apt-get update was incomplete, going on" >&2
apt-get -qq install -y --no-install-recommends $missing
