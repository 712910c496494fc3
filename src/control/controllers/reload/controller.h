// ReloadController: restarts workloads whose ConfigMaps or Secrets have changed
// (docs/workloads/config-reload.md; `rules.h` decides).
//
// One patch changes the pod template and records the new digests, so a crash neither loses nor repeats a restart.
// It uses the caches of the other controllers, and has no timer while nothing changes.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "control/controllers/original_controller.h"
#include "control/controllers/part.h"
#include "control/controllers/reload/rules.h"
#include "lib/base/guarded.h"

namespace skerry::controllers {

class ReloadController final : public Part {
 public:
  // One that is not enabled only removes its annotation, which would otherwise go stale.
  ReloadController(Context& context, bool enabled,
                   std::vector<api::Gvr> kinds = {api::kDeployments, api::kStatefulSets, api::kDaemonSets});
  Result<Outcome> reconcile(const Key& key) override;  // "namespace/name:deployments"

 private:
  // A restart that waits for the end of its pause.
  struct Pending {
    MonoTime since{};            // when the first change was seen
    Json state{};                // as planned when the last change was seen
    std::string pod_template{};  // its digest at that time
  };

  void on_workload(const api::Gvr& gvr, const api::ObjectPtr& before, const api::ObjectPtr& after);
  void enqueue_all();
  void on_config(ConfigKind kind, const api::Meta& config);
  const Json& last_state(const Key& key, const Json& workload);
  Result<Outcome> carry_out(const Key& key, const api::Gvr& gvr, const api::Object& object, const Json& workload,
                            const ReloadPlan& plan, milliseconds pause);

  const bool enabled_;
  const std::vector<api::Gvr> kinds_;
  client::EventRecorder events_;
  OriginalController reloader_;
  Guarded<std::map<Key, std::shared_ptr<const ReloadRules>>> rules_;
  // One key is reconciled at a time, so these need no lock.
  std::map<Key, Pending> pending_;
  // The states as they were last written. `kubectl replace` and `rollout undo` remove or revert the annotation.
  std::map<Key, Json> states_;
};

}  // namespace skerry::controllers
