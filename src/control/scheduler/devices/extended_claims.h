// The ResourceClaim that the scheduler makes for a pod's extended resources (kube/api/extended_resources.h).
#pragma once

#include <map>
#include <memory>
#include <string>

#include "control/scheduler/devices/demand.h"
#include "control/scheduler/extension.h"
#include "kube/api/extended_resources.h"

namespace skerry::scheduler {

// What the claim would be on each node: a device plugin that offers a resource there comes first. Not thread-safe.
class ExtendedDemands {
 public:
  struct OnNode {
    api::ExtendedClaim planned;
    DeviceDemand demand;
  };

  // `classes`: by resource. The reader outlives this.
  ExtendedDemands(Json pod, std::map<std::string, std::string> classes, DemandReader& reader,
                  DemandReader::FindClass find_class)
      : pod_(std::move(pod)), classes_(std::move(classes)), reader_(reader), find_class_(std::move(find_class)) {}

  std::vector<std::string> resources() const;
  // Null: the pod needs no claim there.
  Result<const OnNode*> on(const NodeView& node);

 private:
  using Classes = std::map<std::string, std::string>;

  const Json pod_;
  const Classes classes_;
  DemandReader& reader_;
  const DemandReader::FindClass find_class_;
  std::map<Classes, OnNode> variants_;
};

// An attempt that failed after it made the claim leaves it behind. Returns needs that no node meets and that remove it,
// so that the next attempt starts afresh; null if nothing is left.
std::unique_ptr<Needs> leftover_extended_claim(const ExtensionParts& parts, const Json& pod);

// Sets the pod's status.extendedResourceClaimStatus; null removes it.
Status write_extended_claim_status(client::Client& client, const api::Meta& pod, Json status);

}  // namespace skerry::scheduler
