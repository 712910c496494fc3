#include "node/volumes/formatting.h"

#include <fcntl.h>

#include "lib/base/log.h"
#include "lib/base/strings.h"
#include "lib/os/files.h"
#include "lib/os/tools.h"

namespace skerry::agent {
namespace {

// blkid also reports nothing if a read fails or a superblock is corrupt. These are the bytes that wipefs erases.
Status check_no_signature(const std::string& device, std::string_view head) {
  struct Signature {
    const char* name;
    size_t offset;
    std::string_view magic;
  };
  constexpr Signature kSignatures[] = {{"ext4", 1080, "\x53\xef"},   {"XFS", 0, "XFSB"},
                                       {"Btrfs", 65600, "_BHRfS_M"}, {"F2FS", 1024, "\x10\x20\xf5\xf2"},
                                       {"LUKS", 0, "LUKS\xba\xbe"},  {"LVM", 536, "LVM2 001"},
                                       {"GPT", 512, "EFI PART"},     {"FAT, NTFS or MBR", 510, "\x55\xaa"}};
  for (const Signature& signature : kSignatures)
    if (head.substr(signature.offset).starts_with(signature.magic))
      return internal_error("will not format " + device +
                            ": blkid recognizes no file system, but it has the signature of " + signature.name +
                            ". Repair it, or overwrite its first MiB with zeros to discard its data");
  return {};
}

// For messages whose remedy destroys data.
std::string stable_name_of(const std::string& device, const VolumeUse& use) {
  const std::string target = json::str(use.source, "iqn");
  return target.empty() ? device : "LUN " + std::to_string(json::integer(use.source, "lun")) + " of " + target;
}

// Not by the device, because the name of an iSCSI disk changes from one login to the next.
std::string device_record_of(const VolumeUse& use) {
  const std::string lun = json::str(use.source, "iqn") + "/" + std::to_string(json::integer(use.source, "lun"));
  return state_keys::kFormattedDevices + json::str(use.volume, {"metadata", "name"}, lun);
}

// The data of an inline volume has no claim, and outlives its pod.
std::string data_owner_of(const VolumeUse& use) { return json::str(use.claim, {"metadata", "uid"}, "inline"); }

}  // namespace

Result<std::string> content_of_device(const std::string& device, const VolumeUse& use) {
  constexpr int kNothingFound = 2;  // which blkid also says of a device that it cannot read
  const os::Fd fd(::open(device.c_str(), O_RDONLY | O_CLOEXEC));
  std::string head(128 << 10, '\0');
  if (!fd || ::read(fd.get(), head.data(), head.size()) != std::ssize(head))
    return internal_error(device + " cannot be read");
  const os::CommandResult seen = TRY(os::ask_tool({"blkid", "-p", "-o", "export", device}));
  const bool has_found_nothing = seen.exit_code == kNothingFound && seen.output.empty();
  if (seen.exit_code != 0 && !has_found_nothing) return os::tool_error("blkid", seen);
  for (std::string_view line : split(seen.output, '\n'))
    if (line.starts_with("TYPE=")) return std::string(line.substr(5));
  const auto says = [&](const char* what) { return seen.output.find(what) != std::string::npos; };
  const bool is_empty_partition = says("\nPART_ENTRY_") && !says("\nPTTYPE=");
  if (!has_found_nothing && !is_empty_partition)
    return Error(Reason::kInvalid, device + " has no file system, but is not empty: probably it has partitions");
  TRY(check_no_signature(stable_name_of(device, use), head));
  return std::string();
}

void record_device(const VolumeUse& use, NodeState& state) {
  const std::string key = device_record_of(use), owner = data_owner_of(use);
  if (state.get(key) == owner) return;
  state.put(key, owner);
  state.sync_soon();
}

Status format_device(const std::string& device, const std::string& type, const VolumeUse& use, const NodeState& state) {
  if (TRY(state.read(device_record_of(use))) == data_owner_of(use))
    return internal_error("will not format " + stable_name_of(device, use) +
                          ": it has no file system, but had one with this volume's data. Repair it, or run `mkfs." +
                          type + "` on it to start with an empty volume");
  LOG_INFO("volumes", "formatting the blank device " << device << " as " << type);
  std::vector<std::string> make{"mkfs." + type, device};
  if (type.starts_with("ext")) make.insert(make.begin() + 1, {"-q", "-m0"});
  return os::run_tool(make, kDiskToolPatience);
}

}  // namespace skerry::agent
