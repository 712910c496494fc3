// Commands that run in pods before and after their volumes are copied. Pods declare them with Velero's annotations.
#pragma once

#include <optional>

#include "ops/backup/namespaces/backups.h"

namespace skerry::backup {

struct BackupHook {
  std::string pod{}, container{}, phase{};
  std::vector<std::string> command{};
  milliseconds timeout{30'000};
  bool may_fail = false;

  // `phase` is "pre" or "post". As in Velero, a malformed timeout or error mode means the default.
  static std::optional<BackupHook> of_pod(const Json& pod, const std::string& phase);
};

// The hooks of one backup. They run one at a time, with the credentials of `cluster`.
class BackupHooks {
 public:
  BackupHooks(Cluster& cluster, const BackupOptions& options) : cluster_(cluster), options_(options) {}
  // Runs the post hooks that are still due, so that a failed backup leaves no database locked.
  ~BackupHooks();
  BackupHooks(const BackupHooks&) = delete;

  Status run_pre();
  // Runs the post hooks of all pods that run_pre() has reached, even if one fails.
  Status run_post();

 private:
  std::optional<BackupHook> hook_to_run(const Json& pod, const std::string& phase) const;
  Status run(const BackupHook& hook);
  Status exec(const BackupHook& hook);

  Cluster& cluster_;
  const BackupOptions& options_;
  std::vector<BackupHook> due_;
};

}  // namespace skerry::backup
