// Values that k3s accepts for a setting, but that Skerry cannot use as they are written.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace skerry::app {

struct CorrectedValue {
  std::string value;   // empty: the setting is dropped
  std::string reason;  // for a warning, which it completes: "tls-san ..."
};

// Returns nothing if `value` needs no correction, or if it is simply wrong: check_settings() reports that.
std::optional<CorrectedValue> correct_k3s_value(std::string_view setting, std::string_view value);

}  // namespace skerry::app
