// The launcher's side of QEMU's machine protocol (QMP). Pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "lib/json/json.h"

namespace skerry::vm {

// Lets the guest run once QEMU's disks have been checked, and watches for what the user must know.
class Monitor {
 public:
  struct Reaction {
    std::string commands;               // For QEMU.
    std::vector<std::string> messages;  // For the user.
  };

  // 0 leaves the boot disk's size alone.
  explicit Monitor(uint64_t grow_boot_disk_to) : grow_boot_disk_to_(grow_boot_disk_to) {}

  static std::string first_commands();
  static std::string power_button();

  // `output` is the next bytes from QEMU, which need not be whole lines.
  Reaction read(std::string_view output);

  // Why QEMU was told to quit. It is empty if it was not.
  const std::string& failure() const { return failure_; }

 private:
  void react(const Json& message, Reaction& reaction);
  void start_guest(const Json& block_nodes, Reaction& reaction);
  void quit(std::string why, Reaction& reaction);

  uint64_t grow_boot_disk_to_;
  std::string unfinished_line_, failure_;
  bool has_reported_io_error_ = false;
};

}  // namespace skerry::vm
