// The add-on that carries out BackupSchedules (docs/fleet/machines.md).
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "kube/client/add_on.h"
#include "kube/kubeconfig/rest_config.h"
#include "store/snapshots/bucket.h"

namespace skerry::backup {

// What comes from the server's settings. No BackupSchedule can change it.
struct ScheduleSettings {
  // An error says which setting is missing.
  std::function<Result<std::unique_ptr<Bucket>>(const Clock&)> open_bucket{};
  // The server's own API. The in-process client has no exec, by which volumes are copied.
  std::function<Result<kubeconfig::RestConfig>()> own_api{};
  // The name of the site; empty if the cluster is not one.
  std::function<Result<std::string>(client::Client&)> site_name{};
};

std::unique_ptr<client::AddOn> make_schedule_controller(client::AddOnContext& context, ScheduleSettings settings);

}  // namespace skerry::backup
