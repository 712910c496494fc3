// FlowController: keeps the FlowSchemas and PriorityLevelConfigurations that every cluster has, and says of each
// FlowSchema whether its level exists (condition Dangling).
//
// Keys: "schema/<name>" and "level/<name>". An object whose annotation apf.kubernetes.io/autoupdate-spec is not "true"
// belongs to the administrator.
#pragma once

#include "control/controllers/part.h"

namespace skerry::controllers {

class FlowController final : public Part {
 public:
  explicit FlowController(Context& context);
  void start() override;
  Result<Outcome> reconcile(const Key& key) override;

 private:
  Status keep(const api::Gvr& gvr, const std::string& name, const std::vector<Json>& defaults);
  Status look_for_level(const std::string& schema);
};

}  // namespace skerry::controllers
