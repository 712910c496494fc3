// Which settings a machine accepts from its hub (docs/fleet/settings.md).
#pragma once

#include <string>
#include <vector>

#include "app/config/options.h"
#include "ops/node_settings/store.h"

namespace skerry::app {

// The command line of a server or an agent.
struct Invocation {
  static Invocation of_process();
  // Without the flags that this role does not have.
  Invocation as(const std::string& other_role) const;
  // What it would run with if these were its settings from the hub.
  Result<Options> load(const Json& from_hub) const;

  std::string role{};
  std::vector<std::string> args{};
};

// Whether the hub can set it only when a machine enrolls.
bool is_fixed_setting(std::string_view name);
// The checks that need no machine: the names, and the types of the values.
Status check_settings_in_git(const Json& settings);
// Returns the settings that the machine would run with, or why it refuses them.
Result<Options> check_hub_settings(const Invocation& invocation, const node_settings::Stored& stored,
                                   const node_settings::Version& version);
// Fails if the machine's own settings override one that it has accepted.
Status check_settings_in_effect(const Invocation& invocation, const node_settings::Stored& stored);
// For a machine that runs. Returns nothing if it does not have to restart.
Result<std::optional<node_settings::Trial>> check_settings_change(const Invocation& invocation,
                                                                  const node_settings::Stored& stored,
                                                                  const node_settings::Version& version);

}  // namespace skerry::app
