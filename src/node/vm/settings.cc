#include "node/vm/settings.h"

#include <algorithm>
#include <cctype>
#include <initializer_list>
#include <utility>

#include "lib/base/strings.h"

namespace skerry::vm {
namespace {

constexpr int64_t kMib = 1 << 20, kDefaultMemoryMib = 512, kLeastMemoryMib = 16;
constexpr int64_t kMostCpus = 255;

template <class T>
Status choose(T& setting, const std::string& value, std::initializer_list<std::pair<const char*, T>> choices) {
  std::vector<std::string> names;
  for (const auto& [name, choice] : choices) {
    names.emplace_back(name);
    if (value != name) continue;
    setting = choice;
    return {};
  }
  return Error(Reason::kInvalid, "must be one of " + join(names, ", ") + ", not " + in_quotes(value));
}

Status set_mac(std::string& mac, const std::string& value) {
  std::string text = to_lower(value);
  std::ranges::replace(text, '-', ':');
  bool is_valid = text.size() == 17 && text != "00:00:00:00:00:00";
  for (size_t i = 0; is_valid && i < text.size(); ++i)
    is_valid = i % 3 == 2 ? text[i] == ':' : std::isxdigit(static_cast<unsigned char>(text[i])) != 0;
  if (!is_valid || std::string_view("02468ace").find(text[1]) == std::string_view::npos)
    return Error(Reason::kInvalid, "must be a unicast address such as 52:54:00:ab:cd:ef, not " + in_quotes(value));
  mac = std::move(text);
  return {};
}

Status apply_annotation(Settings& s, const std::string& name, const std::string& value) {
  if (name == "accelerator")
    return choose(s.accelerator, value,
                  {{"kvm", Accelerator::kKvm}, {"emulation", Accelerator::kEmulation}, {"any", Accelerator::kAny}});
  if (name == "disk-bus")
    return choose(
        s.disk_bus, value,
        {{"virtio", DiskBus::kVirtio}, {"sata", DiskBus::kSata}, {"ide", DiskBus::kIde}, {"scsi", DiskBus::kScsi}});
  if (name == "nic")
    return choose(
        s.nic, value,
        {{"virtio", Nic::kVirtio}, {"e1000", Nic::kE1000}, {"e1000e", Nic::kE1000e}, {"rtl8139", Nic::kRtl8139}});
  if (name == "firmware") return choose(s.firmware, value, {{"bios", Firmware::kBios}, {"uefi", Firmware::kUefi}});
  if (name == "machine") return choose(s.board, value, {{"q35", Board::kQ35}, {"pc", Board::kPc}});
  if (name == "mac") return set_mac(s.mac, value);
  return Error(Reason::kInvalid, "is unknown. Known are accelerator, disk-bus, nic, firmware, machine and mac");
}

Status check_combination(const Settings& s, bool is_arm) {
  const bool is_pc_only = s.board != Board::kArmVirt || s.firmware == Firmware::kBios || s.disk_bus == DiskBus::kIde ||
                          s.disk_bus == DiskBus::kSata;
  if (is_arm && is_pc_only)
    return Error(Reason::kInvalid,
                 "on arm64, a machine has UEFI and virtio or scsi disks, and its type cannot be chosen");
  if (s.disk_bus == DiskBus::kIde && s.board != Board::kPc)
    return Error(Reason::kInvalid, "vm.skerry.io/disk-bus: ide needs vm.skerry.io/machine: pc");
  return {};
}

// This estimate has been checked only under emulation, with QEMU 7.2. Page tables take 8 bytes for each page of the
// guest, and KVM has its own.
int64_t qemu_memory_mib(const Settings& s, int64_t guest_mib) {
  const int64_t page_tables = guest_mib / 512, translation_cache = 40;
  const int64_t accelerator = s.accelerator == Accelerator::kKvm ? page_tables : translation_cache;
  return 72 + accelerator + 4 * int64_t{s.cpus} + page_tables;
}

}  // namespace

Result<Settings> parse_settings(const std::map<std::string, std::string>& annotations, bool is_arm) {
  Settings settings;
  if (is_arm) {
    settings.board = Board::kArmVirt;
    settings.firmware = Firmware::kUefi;
  }
  for (const auto& [name, value] : annotations)
    if (const Status applied = apply_annotation(settings, name, value); !applied)
      return Error(Reason::kInvalid, "annotation vm.skerry.io/" + name + " " + applied.error().message);
  if (!is_arm && settings.disk_bus == DiskBus::kIde && !annotations.contains("machine")) settings.board = Board::kPc;
  TRY(check_combination(settings, is_arm));
  return settings;
}

Status size_machine(Settings& settings, const Budget& budget) {
  const int64_t wanted_cpus = budget.cpu_milli / 1000 + (budget.cpu_milli % 1000 > 0 ? 1 : 0);
  settings.cpus = static_cast<int>(std::max<int64_t>(1, std::min({wanted_cpus, int64_t{budget.node_cpus}, kMostCpus})));
  const int64_t asked_mib = budget.memory_bytes > 0 ? budget.memory_bytes / kMib : kDefaultMemoryMib;
  const int64_t uncovered_mib = qemu_memory_mib(settings, asked_mib) - budget.overhead_bytes / kMib;
  settings.memory_mib = asked_mib - (budget.memory_bytes > 0 ? std::max<int64_t>(0, uncovered_mib) : 0);
  if (settings.memory_mib >= kLeastMemoryMib) return {};
  return Error(Reason::kInvalid, "a virtual machine needs at least " +
                                     std::to_string(kLeastMemoryMib + std::max<int64_t>(0, uncovered_mib)) +
                                     "Mi of memory, but this one has " + std::to_string(budget.memory_bytes) +
                                     " bytes");
}

}  // namespace skerry::vm
