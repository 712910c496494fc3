// How two states of an object differ, in words that may stand in a pull request.
#pragma once

#include <string>
#include <vector>

#include "lib/json/json.h"

namespace skerry::fleet {

struct FieldChange {
  std::string path{};        // "spec.template.spec.containers[till].image"
  std::string from{}, to{};  // "": not there
  bool operator==(const FieldChange&) const = default;
};

// The first twenty. Values are "(hidden)" in a Secret, and wherever they or their place look like a credential.
std::vector<FieldChange> changed_fields(const Json& before, const Json& after);

// Why `object` was refused, without such values.
std::string discreet_message(const Error& error, const Json& object);

}  // namespace skerry::fleet
