#!/bin/bash
# Writes a release into DIR from executables that are built:
#   make_dist.sh DIR THIRD_PARTY_DIR ARCH=EXECUTABLE=GENERATED...
# GENERATED is the directory with that executable's licenses.zst and components.tsv.
# The same commit and packages give the same bytes: no times but the commit's, no names or paths of the machine.
# make_installer.sh describes RELEASE_URL and RELEASE_PUBLIC_KEY. sign_release.sh signs the result.
# shellcheck source=release.sh
. "$(dirname "$0")/release.sh"
dir=$1 third_party=$2 here=$(dirname "$0") component_lists=()
shift 2
limit=40000000 # bytes of an executable
export SOURCE_DATE_EPOCH
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct)}
commit=$(git rev-parse HEAD)
version=$(source_version)
if [ -n "$(git status --porcelain --untracked-files=no)" ]; then
  version=$version-dirty
  echo "make dist: there are changes that are not committed; this is $version, nothing to publish" >&2
fi

new=$dir.new
rm -rf "$new"
mkdir -p "$new"
echo "$version" >"$new/version"

for part; do
  IFS='=' read -r arch executable generated <<<"$part"
  name=skerry-linux-$arch
  # The link to the debug file holds a checksum of paths.
  case $arch in amd64) tool=x86_64-linux-gnu- ;; arm64) tool=aarch64-linux-gnu- ;; armhf) tool=arm-linux-gnueabihf- ;; esac
  [ "$arch" = "$(dpkg --print-architecture)" ] || tool=$third_party/$arch/compiler/usr/bin/$tool
  "${tool}objcopy" --remove-section=.gnu_debuglink "$executable" "$new/$name"
  chmod 755 "$new/$name"
  grep -qaF "$commit" "$new/$name" || die "$executable is not of commit $commit"
  # Function names for the backtrace of a crash. Line numbers are left out: they hold paths of this machine.
  "${tool}objcopy" --strip-debug "$executable.debug" "$new/$name.symbols"
  chmod 644 "$new/$name.symbols"
  gzip -n "$new/$name.symbols"
  size=$(stat -c %s "$new/$name")
  [ "$size" -le $limit ] || die "$name has $size bytes, more than $limit"
  printf '  DIST  %-20s %9d bytes\n' "$name" "$size"
done
"$here/make_installer.sh" "$new"

for part; do
  IFS='=' read -r arch executable generated <<<"$part"
  name=skerry-linux-$arch
  # An air-gap archive: all that a machine without network needs. Skerry runs pods without a pause image and brings DNS,
  # service proxy and network itself, so images/ is for the images of those who use it.
  top=skerry-airgap-$arch
  mkdir -p "$new/work/$top/images"
  cp -p "$new/$name" "$new/install.sh" "$new/version" LICENSE "$new/work/$top/"
  zstd -q -d -c "$generated/licenses.zst" >"$new/work/$top/NOTICES"
  cat >"$new/work/$top/README" <<END
Skerry $version for linux/$arch, for machines without network.

  ./install.sh          as root: a server with a node. With SKERRY_URL and SKERRY_TOKEN: a node of that server.

Skerry needs no images for itself: images/ is empty. Put archives of the images that your pods need there (docker save
or OCI, plain, .gz or .zst), and write their checksums beside the others before installing:

  sha256sum images/* >>SHA256SUMS

or copy them into /var/lib/skerry/agent/images at any time. NOTICES holds the licences of what is inside.
END
  write_sums "$new/work/$top"
  archive "$new/work" "$top" | gzip -n -9 >"$new/$top.tar.gz"
  # The file names keep the "-" of a pre-release, because GitHub would change the packages' "~".
  "$here/make_rpm.sh" "$new/skerry-${version#v}.$(rpm_arch "$arch").rpm" "$arch" "$version" "$new/$name" "$new/work/$top/NOTICES" "$new/install.sh"
  "$here/make_deb.sh" "$new/skerry_${version#v}_$arch.deb" "$arch" "$version" "$new/$name" "$new/work/$top/NOTICES" "$new/install.sh"
  "$here/make_container_image.py" "$new/skerry-image-$arch.tar" "$arch" "$version" "$new/$name" LICENSE "$new/work/$top/NOTICES"
  "$here/make_sbom.py" "$new/$name" "$arch" "$version" "$generated/components.tsv" >"$new/$name.cdx.json"
  component_lists+=("$generated/components.tsv")
  rm -rf "$new/work"
done
"$here/collect_sources.sh" "$third_party" "$new/work/skerry-sources" "${component_lists[@]}"
archive "$new/work" skerry-sources >"$new/skerry-sources.tar"
rm -rf "$new/work"
write_sums "$new"
find "$new" -exec touch -d "@$SOURCE_DATE_EPOCH" {} +
rm -rf "$dir"
mv "$new" "$dir"
