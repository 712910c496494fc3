// ReloadRules: which ConfigMaps and Secrets restart a workload, by Reloader's annotations. Pure.
#pragma once

#include <array>
#include <set>
#include <string>
#include <vector>

#include "kube/api/object.h"
#include "lib/base/clock.h"
#include "lib/base/regex.h"

namespace skerry::controllers {

enum class ConfigKind : uint8_t { kConfigMap, kSecret };

class ReloadRules {
 public:
  // False only if the workload has neither rules nor a state. It parses nothing.
  static bool may_apply_to(const api::Object& workload);
  explicit ReloadRules(const Json& workload);

  // Whether an object of this name can be selected, whatever its annotations are.
  bool may_select(ConfigKind kind, const std::string& name) const;
  bool selects(ConfigKind kind, const api::Object& config) const;
  // Whether the name is spelled out in the pod template or in a list, and not only matched by a pattern.
  bool names(ConfigKind kind, const std::string& name) const;

  // How long changes are collected before the restart.
  milliseconds pause() const { return pause_; }
  // Each names an annotation that is ignored, and says why.
  const std::vector<std::string>& problems() const { return problems_; }

 private:
  struct Selection {
    bool automatic = false, by_match = false;
    std::set<std::string> referenced{}, listed{}, excluded{};
    std::vector<Regex> patterns{};
  };
  const Selection& of(ConfigKind kind) const { return selections_.at(static_cast<size_t>(kind)); }
  void read_annotations(const Json& workload, const std::string& type, Selection& selection);
  void read_references(const Json& pod_spec);
  bool is_listed(ConfigKind kind, const std::string& name) const;

  std::array<Selection, 2> selections_;
  milliseconds pause_{2000};
  std::vector<std::string> problems_;
};

struct ReloadPlan {
  Json state;                        // for api::reload::kState; null if nothing is selected
  std::vector<std::string> changed;  // "configmap/NAME" and "secret/NAME"
};
// `before` is the last state. The lists have the objects of the workload's namespace. Invalid if too many are selected.
Result<ReloadPlan> plan_reload(const ReloadRules& rules, const std::string& uid, const Json& before,
                               const std::vector<api::ObjectPtr>& config_maps,
                               const std::vector<api::ObjectPtr>& secrets);

// The selected objects that have changed since the pods of an earlier template were started, if the workload has
// returned to that template.
std::vector<std::string> changed_since_template(const ReloadPlan& plan, const Json& before, const Json& workload);
// The planned state with api::reload::kReplaced. `replaced` is the digest of a template whose rollout has just made a
// restart unnecessary, or empty.
Json state_to_record(const ReloadPlan& plan, const Json& before, const Json& workload, const std::string& replaced);

}  // namespace skerry::controllers
