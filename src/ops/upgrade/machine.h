// Machine: what an upgrade needs to know of the Skerry that it replaces. src/app fills it in.
#pragma once

#include <sys/types.h>

#include <chrono>
#include <functional>
#include <string>

#include "lib/base/result.h"
#include "ops/upgrade/health.h"

namespace skerry::upgrade {

// The current store of a single server. Other machines save no store.
enum class ServerData { kNotSaved, kIntact, kUnusable };

struct Machine {
  std::string saved_dir() const { return dir + "/saved"; }
  std::string aside_dir() const { return dir + "/spoiled"; }  // for the files that a rollback replaces

  std::string dir;         // for the record and the saved data
  std::string executable;  // the one that is installed
  std::string instance;
  std::string build;  // of the one that is installed: its version, a blank, its commit
  std::string releases, signers_file;
  std::chrono::milliseconds timeout{0}, soak{0};

  std::function<pid_t()> running{};  // the process that has the data directory; 0: none
  std::function<Health(pid_t)> look{};
  // While nothing runs. Each may be repeated after a crash.
  std::function<Status(const std::string& to)> save_data{};
  std::function<Result<ServerData>(const std::string& saved)> examine_data{};
  // For an intact store: restores only the damaged key files, and returns whether there were any.
  std::function<Result<bool>(const std::string& from, const std::string& aside)> restore_keys{};
  // Prepares the rollback to the data saved in `from`, and copies the current data to `aside`. Replaces nothing.
  std::function<Status(const std::string& from, const std::string& aside)> prepare_rollback{};
  // Renames what was prepared into place. If it fails, the data are a mixture until it has been repeated.
  std::function<Status(const std::string& from)> finish_rollback{};
};

}  // namespace skerry::upgrade
