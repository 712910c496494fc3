// The findings of a migration check, and their text and JSON forms. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

#include "lib/json/json.h"

namespace skerry::migrate {

enum class Verdict { kWorks, kReplaced, kDiffers, kNotChecked, kBlocker };

struct Finding {
  Verdict verdict = Verdict::kNotChecked;
  std::string reason;   // Programs match on it, so it must not be renamed.
  std::string subject;  // "deployments.apps shop/web", a resource or a path
  std::string message;
};
using Findings = std::vector<Finding>;

// The findings because of which `migrate from-k3s` does not start. `is_forced` accepts those that are about single
// objects, or about settings that could not be read.
Findings refusals_among(const Findings& findings, bool is_forced);

size_t count(const Findings& findings, Verdict verdict);

// Findings with the same message are grouped. No subject or message can start a line or control the terminal.
std::string to_text(const Findings& findings);
Json to_json(const Findings& findings);

}  // namespace skerry::migrate
