// LateBinding: one pod's claims from the choice of a node until they are bound.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "control/scheduler/extension.h"
#include "control/scheduler/volumes/fit.h"

namespace skerry::scheduler {

// What was decided for a claim, and may not be written yet.
struct VolumePromise {
  std::string claim_uid, node;
  std::string volume;  // empty: one is to be made
};
// A promise ends with the attempt that made it. Used only under the scheduler's lock.
using VolumePromises = std::vector<std::weak_ptr<const VolumePromise>>;

class LateBinding final : public Needs {
 public:
  LateBinding(client::Client& client, VolumePromises& promises, VolumeDemand demand)
      : client_(client), promises_(promises), demand_(std::move(demand)) {}

  std::vector<std::string> check(const NodeInfo& node) override { return fit_volumes(demand_, *node.node).reasons; }
  bool prefers(const NodeInfo& node) const override;
  Status reserve(const NodeInfo& node) override;
  void unreserve() override { promised_.clear(); }
  Result<bool> before_binding() override;

 private:
  // These read from the server: a cache that does not show our own write would look like one that was undone.
  Result<bool> bind(const api::Meta& claim, const VolumePromise& promise);
  Status give_volume(const api::storage::Claim& claim, const std::string& name);
  Status select_node(const api::storage::Claim& claim);

  client::Client& client_;
  VolumePromises& promises_;
  const VolumeDemand demand_;
  std::shared_ptr<const NodeView> node_;
  std::vector<std::shared_ptr<const VolumePromise>> promised_;  // for each open claim
  bool written_ = false;
};

}  // namespace skerry::scheduler
