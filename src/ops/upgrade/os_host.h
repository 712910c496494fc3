// OsHost: the commands that update this host's operating system. They come only from the host's own settings.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "lib/base/result.h"
#include "lib/os/fd.h"
#include "ops/upgrade/machine.h"

namespace skerry::upgrade {

struct OsHost {
  Machine machine;  // Its `releases` is the source of OS updates, and may be empty.
  std::string update_command, version_command, reboot_command;
  std::vector<std::string> environment;
  std::string boot_id;
  // A drained node has no pod of its own that would show whether it can run one.
  std::function<Status()> run_test_pod{};

  std::string directory() const { return machine.dir + "/os"; }
  std::string files_directory() const { return directory() + "/files"; }

  // A host that updates single packages has no version of its own.
  bool has_version() const;
  Result<std::string> running_version() const;

  // Starts the update command and returns. The command outlives Skerry, because a package manager may restart it.
  // `lock` stays locked until the command has ended and its writes are on the disk.
  Status start_update(const std::string& version, const os::Fd& lock) const;
  // Call it with that lock. It returns nothing if the command was interrupted.
  std::optional<Status> update_result() const;
  Status clear_update_result() const;

  Status reboot() const;
};

// PATH and the proxy variables. The rest of Skerry's environment may contain tokens.
std::vector<std::string> os_command_environment();

}  // namespace skerry::upgrade
