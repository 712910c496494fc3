// Translates k3s's flags and component arguments into Skerry's settings, as k3s_table.h specifies.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace skerry::app {

// A value, and where it was given.
struct GivenValue {
  std::string name, value;
  std::string source;  // for messages: "/etc/skerry/config.yaml:3", "--kubelet-arg"
  size_t layer = 0;    // each file, the environment and the flags are a layer; higher ones win
};

struct K3sTranslation {
  struct Assignment {
    GivenValue setting;  // the items of a list are separated by commas
    bool append = false;
  };
  std::vector<Assignment> assignments;  // later ones win
  std::vector<std::string> warnings, errors;
};

// Which command the settings are for. Commands such as `skerry ready` read those of either.
enum class K3sRole { kServer, kAgent, kEither };

// `flags` have rows in the scopes "flag" and "switch"; the value of a switch is "true" or "false". Reads the files that
// they name. Messages never contain a value, which may be a secret.
K3sTranslation translate_k3s_flags(const std::vector<GivenValue>& flags, K3sRole role);

// The values of one of Skerry's settings with k3s's words replaced or left out: "traefik" in `disable`. Messages are
// added to `out`.
std::vector<std::string> translate_k3s_values(std::string_view setting, const std::vector<std::string>& values,
                                              const std::string& source, K3sTranslation& out);

// The candidate that differs from `name` by a typing mistake, or "". It is stricter than did_you_mean(), for places
// where other unknown names are accepted.
std::string_view mistyped(std::string_view name, const std::vector<std::string_view>& candidates);

// The items of a comma-separated list, trimmed, without empty ones.
std::vector<std::string> comma_items(std::string_view text);

}  // namespace skerry::app
