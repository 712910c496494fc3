// The hardware of a virtual machine, from its pod's annotations and resources. Pure.
//
// Every value is an enumeration, a number or a checked MAC address, so no text of the pod reaches QEMU's options.
#pragma once

#include <cstdint>
#include <map>
#include <string>

#include "lib/base/result.h"

namespace skerry::vm {

enum class Accelerator { kKvm, kEmulation, kAny };
enum class DiskBus { kVirtio, kSata, kIde, kScsi };
enum class Nic { kVirtio, kE1000, kE1000e, kRtl8139 };
enum class Firmware { kBios, kUefi };
enum class Board { kQ35, kPc, kArmVirt };

struct Settings {
  Accelerator accelerator = Accelerator::kKvm;
  DiskBus disk_bus = DiskBus::kVirtio;
  Nic nic = Nic::kVirtio;
  Firmware firmware = Firmware::kBios;
  Board board = Board::kQ35;
  // Each guest is alone on its link, so all can have the same one. It must not change when the pod moves, because
  // guests bind their network configuration to it.
  std::string mac = "52:54:00:12:34:56";
  int mtu = 0;  // Of the pod's network.
  int cpus = 1;
  int64_t memory_mib = 0;
};

// `annotations` are those of the pod's that have the machine prefix, without it. Invalid names the annotation and the
// values that it takes.
Result<Settings> parse_settings(const std::map<std::string, std::string>& annotations, bool is_arm);

struct Budget {
  int64_t cpu_milli = 0, memory_bytes = 0;  // 0: the pod does not say
  int64_t overhead_bytes = 0;               // What the container may use beyond memory_bytes.
  int node_cpus = 1;
};
// Sets the CPUs and the memory. The guest gets less memory than asked for if QEMU needs more than the overhead.
Status size_machine(Settings& settings, const Budget& budget);

}  // namespace skerry::vm
