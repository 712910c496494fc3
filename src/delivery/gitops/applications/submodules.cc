#include "delivery/gitops/applications/submodules.h"

#include <algorithm>

namespace skerry::gitops {

void accept_missing_submodules(const tree::MissingSubmodules& missing, const Record& record, const Release& latest,
                               Json& status) {
  if (missing.empty()) {
    status.erase("missingSubmodules");
    return;
  }
  const std::set<std::string> keys = object_keys(latest);
  if (std::ranges::all_of(record.objects, [&](const Record::Entry& entry) { return keys.contains(entry.id.key()); }))
    status["missingSubmodules"] = missing;
}

std::string doubt_about_submodules(const tree::MissingSubmodules& missing, const Json& status) {
  const std::vector<std::string> accepted = json::strings(json::find(status, "missingSubmodules"));
  const std::string submodule = tree::newly_missing({accepted.begin(), accepted.end()}, missing);
  return submodule.empty() ? "" : "the submodule " + submodule + " cannot be fetched";
}

}  // namespace skerry::gitops
