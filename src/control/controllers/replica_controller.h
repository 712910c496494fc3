// ReplicaController: keeps the number of pods of ReplicaSets, or of ReplicationControllers.
#pragma once

#include <string>
#include <vector>

#include "control/controllers/owned_pods.h"
#include "control/controllers/part.h"
#include "control/controllers/replica_plan.h"

namespace skerry::controllers {

struct ReplicaKind {
  api::Gvr gvr;
  std::string kind;       // "ReplicaSet"
  std::string component;  // of its events: "replicaset-controller"
  bool map_selector;      // spec.selector is a plain map of labels
};
ReplicaKind replica_set_kind();
ReplicaKind replication_controller_kind();

class ReplicaController final : public Part {
 public:
  ReplicaController(Context& context, ReplicaKind kind);
  Result<Outcome> reconcile(const Key& key) override;

 private:
  Status manage(const api::Object& owner, const Json& object, const std::vector<PodFacts>& active, int64_t wanted);
  Status report(Json object, const ReplicaCounts& counts, const Status& managed, int64_t missing);

  const ReplicaKind kind_;
  client::EventRecorder events_;
  OwnedPods pods_;
};

}  // namespace skerry::controllers
