#include "lib/os/cgroup_details.h"

#include "lib/base/strings.h"
#include "lib/os/files.h"

namespace skerry::os {
namespace {

std::string read_counter_file(const std::string& path) { return read_file(path, 1 << 20).value_or(""); }

// What follows `key` in the first of the entries that begins with it.
std::optional<std::string_view> text_after_key(std::string_view entries, char separator, std::string_view key) {
  for (std::string_view entry : split(entries, separator))
    if (entry.starts_with(key)) return entry.substr(key.size());
  return std::nullopt;
}

std::optional<uint64_t> counter_after_key(std::string_view entries, char separator, std::string_view key) {
  const auto value = parse_int(text_after_key(entries, separator, key).value_or(""));
  return value && *value >= 0 ? std::optional(static_cast<uint64_t>(*value)) : std::nullopt;
}

}  // namespace

std::vector<DeviceIo> parse_io_stat(std::string_view text) {
  std::vector<DeviceIo> devices;
  for (std::string_view line : split(text, '\n')) {
    const auto counter = [&](std::string_view key) { return counter_after_key(line, ' ', key); };
    if (!counter("rios=")) continue;
    devices.push_back({std::string(line.substr(0, line.find(' '))), counter("rios=").value_or(0),
                       counter("rbytes=").value_or(0), counter("wios=").value_or(0), counter("wbytes=").value_or(0)});
  }
  return devices;
}

CgroupDetails read_cgroup_details(const Cgroups& cgroups, const std::string& group) {
  const std::string directory = cgroups.directory("memory", group);
  if (directory.empty()) return {};
  const std::string memory = read_counter_file(directory + "/memory.stat");
  if (cgroups.layout() != Cgroups::Layout::kV2)
    return {counter_after_key(memory, '\n', "total_cache "), counter_after_key(memory, '\n', "total_swap "), {}};
  CgroupDetails details{counter_after_key(memory, '\n', "file "),
                        counter_after_key(read_counter_file(directory + "/memory.swap.current"), '\n', ""),
                        parse_io_stat(read_counter_file(directory + "/io.stat"))};
  for (DeviceIo& io : details.io) {
    const std::string uevent = read_counter_file("/sys/dev/block/" + io.device + "/uevent");
    if (const auto name = text_after_key(uevent, '\n', "DEVNAME=")) io.device = "/dev/" + std::string(*name);
  }
  return details;
}

}  // namespace skerry::os
