#include "node/vm/settings.h"

#include <doctest/doctest.h>

#include "lib/base/strings.h"
#include "node/vm/qemu_command.h"

namespace skerry::vm {
namespace {

TEST_CASE("settings: a wrong annotation is named, and none passes QEMU's syntax on") {
  const std::pair<const char*, const char*> wrong[] = {{"nic", "e1000,romfile=/etc/shadow"},
                                                       {"mac", "52:54:00:12:34:5,"},
                                                       {"mac", "01:00:5e:00:00:01"},
                                                       {"mac", "00:00:00:00:00:00"},
                                                       {"disk-bus", ""},
                                                       {"accelerater", "any"}};
  for (const auto& annotation : wrong) {
    const auto settings = parse_settings({annotation}, false);
    REQUIRE_FALSE(settings);
    CHECK(settings.error().message.starts_with(std::string("annotation vm.skerry.io/") + annotation.first));
  }
  CHECK(parse_settings({{"mac", "00-0C-29-AB-CD-EF"}}, false)->mac == "00:0c:29:ab:cd:ef");
}

TEST_CASE("settings: IDE selects the older machine type, and arm64 has neither") {
  CHECK(parse_settings({{"disk-bus", "ide"}}, false)->board == Board::kPc);
  CHECK_FALSE(parse_settings({{"disk-bus", "ide"}, {"machine", "q35"}}, false));
  CHECK(parse_settings({}, true)->firmware == Firmware::kUefi);
  CHECK_FALSE(parse_settings({{"firmware", "bios"}}, true));
  CHECK_FALSE(parse_settings({{"machine", "q35"}}, true));
}

TEST_CASE("settings: the guest gets the pod's resources, less what the overhead does not cover") {
  constexpr int64_t kMebibyte = 1 << 20;
  const auto sized = [](int64_t cpu_milli, int64_t memory_mib, int64_t overhead_mib) {
    Settings settings;
    const Status fits = size_machine(settings, {cpu_milli, memory_mib * kMebibyte, overhead_mib * kMebibyte, 4});
    return fits ? std::pair(settings.cpus, settings.memory_mib) : std::pair(0, int64_t{0});
  };
  CHECK(sized(0, 0, 128) == std::pair(1, int64_t{512}));
  CHECK(sized(1500, 2048, 128) == std::pair(2, int64_t{2048}));
  CHECK(sized(64000, 65536, 128) == std::pair(4, int64_t{65536 - 216}));
  CHECK(sized(100, 512, 0) == std::pair(1, int64_t{434}));
  CHECK(sized(100, 8, 128).first == 0);
}

TEST_CASE("qemu: KVM is used with the node's CPU, and emulation only if it was chosen") {
  Settings settings;
  CHECK(join(machine_arguments(settings), " ").find("-accel kvm -cpu host") != std::string::npos);
  settings.accelerator = Accelerator::kEmulation;
  CHECK(join(machine_arguments(settings), " ").find("kvm") == std::string::npos);
}

TEST_CASE("qemu: a disk's name cannot add options, and a qcow2 image gets no backing file") {
  const auto arguments =
      disk_arguments({{"a,bootindex=0 b", {.fd = 7, .format = DiskFormat::kQcow2}}}, DiskBus::kVirtio, Board::kQ35);
  REQUIRE(arguments);
  CHECK(arguments->back().ends_with(",serial=abootindex0b,bootindex=1"));
  CHECK(join(*arguments, " ").find(R"("backing":null)") != std::string::npos);
}

TEST_CASE("qemu: more qcow2 files do not take more memory") {
  const AttachedDisk overlaid{"", {.fd = 7, .format = DiskFormat::kQcow2, .read_only = true}, 8};
  const auto arguments = disk_arguments({overlaid, overlaid}, DiskBus::kSata, Board::kQ35);
  REQUIRE(arguments);
  CHECK(join(*arguments, " ").find(R"("l2-cache-size":4194304)") != std::string::npos);
}

TEST_CASE("qemu: more disks than the bus has ports are refused") {
  CHECK(disk_arguments(std::vector<AttachedDisk>(4), DiskBus::kIde, Board::kPc));
  CHECK_FALSE(disk_arguments(std::vector<AttachedDisk>(5), DiskBus::kIde, Board::kPc));
  CHECK_FALSE(disk_arguments(std::vector<AttachedDisk>(7), DiskBus::kSata, Board::kQ35));
}

}  // namespace
}  // namespace skerry::vm
