// Finds the instance of Skerry that `skerry status` reports on, and its settings.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "app/commands/commands.h"
#include "app/config/options.h"
#include "app/config/service_files.h"
#include "kube/layout/layout.h"
#include "lib/base/result.h"
#include "ops/status/facts.h"

namespace skerry::app {

struct StatusInstance {
  Options options;  // those of the running process, or else of the service and the command line
  Layout layout{};
  status::Role role = status::Role::kUnknown;
  int pid = 0;
  bool accessible = true;  // false if this user may not read the data directory
  std::optional<Service> service{};
  std::vector<std::string> other_services{}, config_errors{};
};

// `given` are the options of `skerry status`. Fails only for an unknown --service. Changes to the working directory of
// the running process, whose flags may contain relative paths.
Result<StatusInstance> find_status_instance(const Options& given);

// The commands that address this instance.
status::Commands commands_for(const StatusInstance& instance);

}  // namespace skerry::app
