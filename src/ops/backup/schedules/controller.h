// The add-on that carries out BackupSchedules (docs/fleet/machines.md).
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "kube/client/add_on.h"
#include "kube/kubeconfig/rest_config.h"
#include "ops/backup/schedules/restore_steps.h"
#include "store/snapshots/repository.h"

namespace skerry::backup {

// What comes from the server's settings. No BackupSchedule can change it.
struct ScheduleSettings {
  // An error says which setting is missing.
  std::function<Result<std::unique_ptr<Repository>>(const Clock&)> open_repository{};
  // The server's own API. The in-process client has no exec, by which volumes are copied.
  std::function<Result<kubeconfig::RestConfig>()> own_api{};
  // The name of the site; empty if the cluster is not one.
  std::function<Result<std::string>(client::Client&)> site_name{};
  // For the GitOps releases of a namespace; see BackupOptions.
  std::function<Result<Json>(client::AddOnContext&, const std::string& ns)> save_releases{};
  std::function<bool(const Json& object, const Json& contents)> is_release_state{};
  std::function<Status(client::AddOnContext&, const std::string& ns, const Json& contents)> restore_releases{};
  RestoreSteps restore_steps{};
  // Called when a new site has listed its bucket.
  std::function<Status(client::Client&)> start_missed_restores{};
  bool is_metered = false;  // The repository is behind a metered uplink.
  std::function<UplinkAllowance(const Clock&)> open_allowance{};
  // The first moment, from that one on, that is within the uplink's off-peak window.
  std::function<WallTime(WallTime)> next_off_peak{};
};

std::unique_ptr<client::AddOn> make_schedule_controller(client::AddOnContext& context, ScheduleSettings settings);

}  // namespace skerry::backup
