#include "control/scheduler/devices/extended_claims.h"

#include "kube/api/devices.h"
#include "kube/api/pod.h"

namespace skerry::scheduler {
namespace {

class LeftoverExtendedClaim final : public Needs {
 public:
  LeftoverExtendedClaim(client::Client& client, api::Meta pod) : client_(client), pod_(std::move(pod)) {}

  std::vector<std::string> check(const NodeInfo&) override { return {kWhy}; }
  Status reserve(const NodeInfo&) override { return internal_error(kWhy); }
  void unreserve() override {}
  Result<bool> before_binding() override { return internal_error(kWhy); }
  bool stands_in_the_way() const override { return true; }

  Status give_way() override {
    const api::ObjectPtr pod = TRY(client_.get(api::kPods, pod_.ns, pod_.name));
    if (!api::node_of_pod(*pod).empty()) return {};
    TRY(write_extended_claim_status(client_, pod_, nullptr));
    const auto claim = client_.get(api::kResourceClaims, pod_.ns, api::extended_claim_name(pod_.name, pod_.uid));
    if (!claim) return claim.error().is(Reason::kNotFound) ? Status() : claim.error();
    // Without users, the claim controller frees its devices and removes the finalizer.
    Json value = (*claim)->json();
    if (api::is_reserved_for(value, pod_.uid)) {
      value["status"].erase("reservedFor");
      TRY(client_.update_status(api::kResourceClaims, pod_.ns, std::move(value)));
    }
    TRY(client_.remove(api::kResourceClaims, pod_.ns, (*claim)->meta().name));
    return {};
  }

 private:
  static constexpr const char* kWhy = "cannot schedule extended resource claim";

  client::Client& client_;
  const api::Meta pod_;
};

}  // namespace

std::vector<std::string> ExtendedDemands::resources() const {
  std::vector<std::string> names;
  names.reserve(classes_.size());
  for (const auto& [resource, class_name] : classes_) names.push_back(resource);
  return names;
}

Result<const ExtendedDemands::OnNode*> ExtendedDemands::on(const NodeView& node) {
  Classes needed = classes_;
  std::erase_if(needed, [&](const auto& one) { return node.allocatable.other(one.first) > 0; });
  if (needed.empty()) return static_cast<const OnNode*>(nullptr);
  auto it = variants_.find(needed);
  if (it == variants_.end()) {
    api::ExtendedClaim planned = api::extended_claim_for(pod_, needed);
    DeviceDemand demand = TRY(reader_.read(planned.claim, find_class_));
    it = variants_.emplace(std::move(needed), OnNode{std::move(planned), std::move(demand)}).first;
  }
  return static_cast<const OnNode*>(&it->second);
}

std::unique_ptr<Needs> leftover_extended_claim(const ExtensionParts& parts, const Json& pod) {
  api::Meta meta = api::parse_meta(pod);
  const std::string key = api::make_key(meta.ns, api::extended_claim_name(meta.name, meta.uid));
  if (json::find(pod, {"status", "extendedResourceClaimStatus"}).is_null() &&
      !parts.caches.of(api::kResourceClaims).get(key))
    return nullptr;
  return std::make_unique<LeftoverExtendedClaim>(parts.client, std::move(meta));
}

Status write_extended_claim_status(client::Client& client, const api::Meta& pod, Json status) {
  Json patch = {{"metadata", {{"uid", pod.uid}}}, {"status", {{"extendedResourceClaimStatus", std::move(status)}}}};
  TRY(client.patch(api::kPods, pod.ns, pod.name, api::PatchType::kMerge, std::move(patch), "status"));
  return {};
}

}  // namespace skerry::scheduler
