#include "delivery/gitops/applications/submodules.h"

#include <algorithm>

namespace skerry::gitops {
namespace {

tree::MissingSubmodules left_out_of(const Release& release, tree::MissingSubmodules missing) {
  std::erase_if(missing, [&](const std::string& one) {
    return std::ranges::count(release.files, one.substr(0, one.rfind('@')) + "/" + tree::kPlaceholderName) == 0;
  });
  return missing;
}

// A submodule is new again when a changed path or kustomization first leads to it.
tree::MissingSubmodules submodule_entries(const Release& release, tree::MissingSubmodules missing) {
  for (const std::string& one : left_out_of(release, missing)) missing.insert(one + " (scanned)");
  return missing;
}

}  // namespace

void accept_missing_submodules(const tree::MissingSubmodules& missing, const Record& record, const Release& latest,
                               Json& status) {
  status["leftOut"] = left_out_of(latest, missing);
  if (status["leftOut"].empty()) status.erase("leftOut");
  if (missing.empty()) {
    status.erase("missingSubmodules");
    return;
  }
  if (record.has_only_objects_of(latest)) status["missingSubmodules"] = submodule_entries(latest, missing);
}

std::string doubt_about_submodules(const tree::MissingSubmodules& missing, const Release& latest, const Json& status) {
  const std::vector<std::string> accepted = json::strings(json::find(status, "missingSubmodules"));
  const std::string submodule =
      tree::newly_missing({accepted.begin(), accepted.end()}, submodule_entries(latest, missing));
  return submodule.empty() ? "" : "the submodule " + submodule + " cannot be fetched";
}

}  // namespace skerry::gitops
