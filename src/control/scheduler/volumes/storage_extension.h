// What the extensions for volumes share.
#pragma once

#include <functional>

#include "control/scheduler/extension.h"
#include "kube/api/storage.h"

namespace skerry::scheduler {

class StorageExtension : public Extension {
 protected:
  explicit StorageExtension(const ExtensionParts& parts) : parts_(parts) {}

  // Every change in it wakes the pods that wait for this extension.
  client::Cache& follow(const api::Gvr& gvr) {
    client::Cache& cache = parts_.caches.of(gvr);
    cache.add_handler([this](auto&, auto&) { parts_.waker.wake(*this); });
    return cache;
  }
  std::vector<std::string> claim_keys(const std::string& pod_key) const {
    const api::ObjectPtr pod = pods_.get(pod_key);
    return pod ? api::storage::claim_keys_of_pod(*pod) : std::vector<std::string>();
  }

  const ExtensionParts parts_;
  client::Cache& pods_ = parts_.caches.of(api::kPods);
  client::Cache& claims_ = follow(api::kPersistentVolumeClaims);
};

// Needs that follow from which pods are on a node: there is nothing more to reserve or to write.
class NodeCheck final : public Needs {
 public:
  using Refusal = std::function<const char*(const NodeInfo&)>;  // null: none
  explicit NodeCheck(Refusal refusal) : refusal_(std::move(refusal)) {}

  std::vector<std::string> check(const NodeInfo& node) override {
    if (const char* why = refusal_(node)) return {why};
    return {};
  }
  Status reserve(const NodeInfo&) override { return {}; }
  void unreserve() override {}
  Result<bool> before_binding() override { return true; }

 private:
  const Refusal refusal_;
};

}  // namespace skerry::scheduler
