#include "node/vm/machine_disks.h"

#include <fcntl.h>
#include <sys/mman.h>

#include <algorithm>
#include <cerrno>

#include "lib/base/strings.h"
#include "lib/json/json.h"
#include "lib/os/files.h"
#include "node/vm/disk_files.h"
#include "node/vm/seed_iso.h"

namespace skerry::vm {
namespace {

constexpr size_t kLargestSeedFile = 1 << 20;

// The files of NoCloud, each with the keys that KubeVirt accepts for it.
constexpr const char* kSeedKeys[][3] = {{"user-data", "userdata", "userData"},
                                        {"network-config", "networkdata", "networkData"},
                                        {"meta-data", "metadata", "metaData"},
                                        {"vendor-data", "vendordata", "vendorData"}};

Error about(const std::string& what, const Error& error) { return {error.reason, what + ": " + error.message}; }

// It is cloud-init's own default with the search domains added. Debian's systemd-networkd ignores those of DHCP, and
// systemd-resolved then refuses every name that ends in .local.
std::string default_network_config(const LaunchPlan& plan) {
  Json nic = {{"match", {{"macaddress", to_lower(plan.mac)}}}, {"set-name", "eth0"}, {"dhcp4", true}};
  if (!plan.lease.search_domains.empty()) nic["nameservers"]["search"] = plan.lease.search_domains;
  return json::dump({{"version", 2}, {"ethernets", {{"eth0", nic}}}});
}

Result<std::map<std::string, std::string>> read_seed_files(const LaunchPlan& plan) {
  std::map<std::string, std::string> files;
  for (const auto& keys : kSeedKeys)
    for (const char* key : keys) {
      // A Secret's files are links, which must not lead out of the volume.
      const auto file = os::open_in_root(kCloudInitPath, key, O_PATH);
      if (!file || files.contains(keys[0])) continue;
      files[keys[0]] = TRY(os::read_file("/proc/self/fd/" + std::to_string(file->get()), kLargestSeedFile));
    }
  if (files.empty() && os::exists(kCloudInitPath))
    return Error(Reason::kInvalid, "it has none of the keys user-data, network-config, meta-data and vendor-data");
  files.try_emplace("user-data", "#cloud-config\n{}\n");
  if (!plan.mac.empty()) files.try_emplace("network-config", default_network_config(plan));
  files.try_emplace("meta-data",
                    json::dump({{"instance-id", plan.instance_id}, {"local-hostname", plan.lease.hostname}}));
  return files;
}

class DiskOpener {
 public:
  DiskOpener(const LaunchPlan& plan, const std::function<void(const std::string&)>& log) : plan_(plan), log_(log) {}

  Status add_boot_disk() {
    if (boot_volume() != plan_.volumes.end()) return add_volume(*boot_volume(), "boot");
    auto image = open_image();
    return image ? attach(std::move(*image), "boot") : image.error();
  }

  Status add_volume(const DiskVolume& volume, const std::string& serial) {
    auto disk = open_disk(volume);
    if (disk && !(*disk ? (*disk)->file.read_only : volume.read_only)) {
      auto lock = lock_volume(volume);
      if (!lock) return about("volume at " + volume.path, lock.error());
      if (*lock) {
        disks_.files.push_back(std::move(*lock));
        disk = open_disk(volume);  // The lock's last holder may have changed it.
      }
    }
    if (disk && !*disk) {
      const Status filled = fill(volume);
      if (!filled) return about("volume at " + volume.path, filled.error());
      disk = open_disk(volume);
    }
    if (!disk) return about("volume at " + volume.path, disk.error());
    if (!*disk) return Error(Reason::kConflict, "the disk in " + volume.path + " has been removed");
    if (volume.path == kBootDiskPath) plan_growth(volume, **disk);
    return attach(std::move(**disk), serial);
  }

  // An image that is a CD is attached beside a boot volume instead of being copied into it.
  Status add_installation_cd() {
    if (plan_.image_path.empty() || boot_volume() == plan_.volumes.end()) return {};
    auto image = open_image();
    return image && image->file.format == DiskFormat::kIso ? attach(std::move(*image), "image") : Status();
  }

  // It stays in memory, because it holds secrets.
  Status add_seed() {
    const auto files = read_seed_files(plan_);
    if (!files) return about(std::string("volume at ") + kCloudInitPath, files.error());
    const os::Fd memory(memfd_create("cloud-init", MFD_CLOEXEC));
    if (!memory) return errno_error("create the cloud-init disk", errno);
    TRY(os::write_all(memory.get(), make_seed_iso(*files)));
    OpenDisk disk;
    disk.fd = os::Fd(open(("/proc/self/fd/" + std::to_string(memory.get())).c_str(), O_RDONLY | O_CLOEXEC));
    if (!disk.fd) return errno_error("open the cloud-init disk", errno);
    // Kernels for clouds have no drivers for CD drives.
    const DiskFormat format = plan_.disk_bus == DiskBus::kVirtio ? DiskFormat::kRaw : DiskFormat::kIso;
    disk.file = {.fd = disk.fd.get(), .format = format, .read_only = true};
    return attach(std::move(disk), "cloud-init");
  }

  MachineDisks take() { return std::move(disks_); }

 private:
  std::vector<DiskVolume>::const_iterator boot_volume() const {
    return std::ranges::find(plan_.volumes, std::string(kBootDiskPath), &DiskVolume::path);
  }

  Result<OpenDisk> open_image() const {
    auto disk = open_disk({.path = plan_.image_path, .read_only = true});
    if (disk && *disk) return std::move(**disk);
    const bool is_container_disk = os::is_directory(plan_.image_path + "/disk");
    const bool is_one_file = os::list_directory(plan_.image_path).value_or(std::vector<std::string>()).size() == 1;
    if (!disk && (is_container_disk || is_one_file)) return about("the image's disk", disk.error());
    return Error(Reason::kInvalid, "the image is not a disk image, which has one qcow2 or raw file in /disk");
  }

  Status fill(const DiskVolume& volume) {
    if (volume.read_only) return Error(Reason::kInvalid, "it is empty and read-only");
    if (volume.path != kBootDiskPath) return create_blank_disk(volume);
    if (plan_.image_path.empty()) {
      if (plan_.volumes.size() > 1) return create_blank_disk(volume);  // Another volume may be an installation CD.
      return Error(Reason::kInvalid, "it is empty. Import a disk with skerry vm import, or name an image to copy");
    }
    const auto image = open_image();
    if (!image) return image.error();
    if (image->file.format == DiskFormat::kIso) return create_blank_disk(volume);
    log_("copying the image's disk into the volume at " + volume.path);
    return copy_disk_into(volume, *image);
  }

  // A copy that still has the image's size has not been grown, perhaps because the start that made it failed.
  void plan_growth(const DiskVolume& volume, const OpenDisk& disk) {
    if (plan_.image_path.empty() || disk.file.read_only || !os::is_directory(volume.path)) return;
    const auto image = open_image();
    const uint64_t size = disk_size_for(volume, disk.fd.get());
    if (image && image->virtual_size == disk.virtual_size && size > disk.virtual_size) disks_.grow_boot_disk_to = size;
  }

  Status attach(OpenDisk disk, const std::string& serial) {
    AttachedDisk attached{serial, disk.file};
    const bool is_ata = plan_.disk_bus == DiskBus::kSata || plan_.disk_bus == DiskBus::kIde;
    // A system must be able to write to its boot disk, and ATA has no read-only disks.
    if (disk.file.read_only && disk.file.format != DiskFormat::kIso && (disks_.attached.empty() || is_ata)) {
      auto overlay =
          create_overlay("/var/tmp/disk" + std::to_string(disks_.attached.size()) + ".qcow2", disk.virtual_size);
      if (!overlay) return overlay.error();
      attached.overlay_fd = overlay->get();
      disks_.files.push_back(std::move(*overlay));
    }
    disks_.files.push_back(std::move(disk.fd));
    disks_.attached.push_back(std::move(attached));
    return {};
  }

  const LaunchPlan& plan_;
  const std::function<void(const std::string&)>& log_;
  MachineDisks disks_;
};

}  // namespace

Result<MachineDisks> open_machine_disks(const LaunchPlan& plan, const std::function<void(const std::string&)>& log) {
  DiskOpener opener(plan, log);
  TRY(opener.add_boot_disk());
  for (const DiskVolume& volume : plan.volumes)
    if (volume.path != kBootDiskPath) TRY(opener.add_volume(volume, volume.path.substr(volume.path.rfind('/') + 1)));
  TRY(opener.add_installation_cd());
  if (!plan.instance_id.empty()) TRY(opener.add_seed());
  return opener.take();
}

}  // namespace skerry::vm
