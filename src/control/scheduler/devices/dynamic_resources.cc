#include "control/scheduler/devices/dynamic_resources.h"

#include <algorithm>

#include "control/scheduler/devices/allocator.h"
#include "control/scheduler/devices/binding.h"
#include "control/scheduler/devices/extended_claims.h"
#include "control/scheduler/devices/ledger.h"
#include "kube/api/devices.h"
#include "kube/api/node_affinity.h"
#include "lib/base/guarded.h"
#include "lib/base/strings.h"

namespace skerry::scheduler {
namespace {

// What is compiled and searched for one pod holds up all others.
constexpr size_t kMostUnallocatedClaimBytes = 256 << 10;

using SharedDeviceLedger = std::shared_ptr<Guarded<DeviceLedger>>;

class DeviceNeeds final : public Needs {
 public:
  struct Claim {
    std::string name, uid;
    std::optional<size_t> demand{};  // none: it is allocated
    Json allocation{};
    bool failed = false;  // its devices could not be attached
    bool in_the_way = false;
    std::optional<api::ExtendedClaim> to_create{};  // then `uid` is only its name in the ledger
  };

  DeviceNeeds(const ExtensionParts& parts, SharedDeviceLedger ledger, api::Meta pod, std::vector<Claim> claims,
              std::vector<DeviceDemand> demands, std::unique_ptr<ExtendedDemands> extended)
      : parts_(parts),
        ledger_(std::move(ledger)),
        pod_(std::move(pod)),
        claims_(std::move(claims)),
        demands_(std::move(demands)),
        extended_(std::move(extended)) {}
  ~DeviceNeeds() override { DeviceNeeds::unreserve(); }

  std::vector<std::string> check(const NodeInfo& node) override {
    const auto [verdict, fresh] = verdicts_.try_emplace(node.node->name);
    if (fresh) verdict->second = why_not(*node.node);
    return verdict->second;
  }

  std::vector<std::string> resources_provided() const override { return extended_->resources(); }

  Status reserve(const NodeInfo& node) override {
    // As in Kubernetes: the fault would go unnoticed if the pod took another node.
    if (selector_error_) return *selector_error_;
    const ExtendedDemands::OnNode* extended = TRY(extended_->on(*node.node));
    const std::vector<DeviceDemand> demands = demands_with(extended);
    auto ledger = ledger_->lock();
    for (const Claim& claim : claims_)
      if (ledger->allocation_of(claim.uid) != (claim.demand ? Json() : claim.allocation)) return changed(claim);
    uint64_t steps = kDeviceStepsOnNode;
    const DeviceChoice choice = TRY(allocate_devices(demands, ledger->inventory(), node.node->identity, steps));
    SystemRandom random;
    if (extended != nullptr) {
      claims_.push_back({.name = json::str(extended->planned.claim, {"metadata", "name"}),
                         .uid = random.uuid(),
                         .demand = demands_.size(),
                         .to_create = extended->planned});
      ledger->see(claims_.back().uid, 0, nullptr);
    }
    for (Claim& claim : claims_) {
      if (claim.demand) {
        claim.allocation = allocation_of(demands, *claim.demand, choice, node.node->name, random);
        claim.allocation["allocationTimestamp"] = format_rfc3339(parts_.clock.now());
      }
      ledger->hold(claim.uid, claim.allocation);
    }
    node_ = node.node->identity;
    held_ = true;
    return {};
  }

  void unreserve() override {
    if (!std::exchange(held_, false)) return;
    auto ledger = ledger_->lock();
    for (const Claim& claim : claims_)
      if (claim.to_create) ledger->forget(claim.uid);
      else ledger->let_go(claim.uid);
  }

  Result<bool> before_binding() override {
    bool ready = true;
    for (Claim& claim : claims_) {
      if (claim.to_create) TRY(create(claim));
      auto stored = write(claim);
      // Pods that share a claim write it at the same time, and each time one of them wins.
      for (size_t i = 0; i < api::kMostUsersOfDeviceClaim && !stored && stored.error().is(Reason::kConflict); ++i)
        stored = write(claim);
      if (!stored) return stored.error();
      const DeviceBinding binding = device_binding(*stored, parts_.clock.now());
      if (binding == DeviceBinding::kFailed) return Error(Reason::kGone, "claim " + claim.name + " binding failed");
      ready = ready && binding == DeviceBinding::kReady;
    }
    return ready;
  }

  bool stands_in_the_way() const override {
    return std::ranges::any_of(claims_, [&](const Claim& claim) { return claim.in_the_way && unshared(claim); });
  }

  // One claim at a time: the others may be able to stay.
  Status give_way() override {
    for (const Claim& claim : claims_) {
      auto value = claim.in_the_way ? unshared(claim) : std::nullopt;
      if (!value) continue;
      const api::ObjectPtr pod = TRY(parts_.client.get(api::kPods, pod_.ns, pod_.name));
      if (!api::node_of_pod(*pod).empty()) break;
      (*value)["status"] = Json::object();
      TRY(parts_.client.update_status(api::kResourceClaims, pod_.ns, std::move(*value)));
      break;
    }
    return {};
  }

 private:
  static Error changed(const Claim& claim) {
    return Error(Reason::kGone, "resourceclaim " + in_quotes(claim.name) + " has changed meanwhile");
  }

  std::vector<DeviceDemand> demands_with(const ExtendedDemands::OnNode* extended) const {
    std::vector<DeviceDemand> demands = demands_;
    if (extended != nullptr) demands.push_back(extended->demand);
    return demands;
  }

  std::vector<std::string> why_not(const NodeView& view) {
    const Json& node = view.identity;
    bool elsewhere = false;
    for (Claim& claim : claims_)
      if (!claim.demand &&
          (claim.failed || !api::matches_node_selector(json::find(claim.allocation, "nodeSelector"), node)))
        elsewhere = claim.in_the_way = true;
    if (elsewhere) return {"resourceclaim not available on the node"};
    const auto extended = extended_->on(view);
    if (!extended) return {extended.error().message};
    const std::vector<DeviceDemand> demands = demands_with(*extended);
    if (demands.empty()) return {};
    const auto choice = allocate_devices(demands, ledger_->lock()->inventory(), node, steps_left_);
    if (choice) return {};
    if (choice.error().is(Reason::kInvalid)) selector_error_ = choice.error();
    return {choice.error().message};
  }

  // The devices stay held while the ledger's entry changes to the claim's real UID.
  Status create(Claim& claim) {
    const api::ObjectPtr made = TRY(parts_.client.create(api::kResourceClaims, pod_.ns, claim.to_create->claim));
    {
      auto ledger = ledger_->lock();
      const std::string& uid = made->meta().uid;
      if (!ledger->knows(uid)) ledger->see(uid, 0, nullptr);
      ledger->hold(uid, claim.allocation);
      ledger->forget(std::exchange(claim.uid, uid));
    }
    Json mappings = std::exchange(claim.to_create, std::nullopt)->mappings;
    return write_extended_claim_status(parts_.client, pod_,
                                       {{"resourceClaimName", claim.name}, {"requestMappings", std::move(mappings)}});
  }

  // The claim, if it is allocated and nobody else has reserved it.
  std::optional<Json> unshared(const Claim& claim) const {
    const api::ObjectPtr object = parts_.caches.of(api::kResourceClaims).get(api::make_key(pod_.ns, claim.name));
    if (!object || object->meta().uid != claim.uid) return std::nullopt;
    Json value = object->json();
    const Json& status = json::find(value, "status");
    const size_t own = api::is_reserved_for(value, pod_.uid) ? 1 : 0;
    if (!status.contains("allocation") || json::list_of(status, "reservedFor").size() > own) return std::nullopt;
    return std::make_optional<Json>(std::move(value));
  }

  // Finalizer, allocation and reservation, as far as they are missing.
  Result<Json> write(const Claim& claim) {
    api::ObjectPtr object = TRY(parts_.client.get(api::kResourceClaims, pod_.ns, claim.name));
    if (object->meta().uid != claim.uid || object->meta().deleting) return changed(claim);
    Json value = object->json();
    if (!api::matches_node_selector(json::find(value, {"status", "allocation", "nodeSelector"}), node_))
      return changed(claim);
    if (api::is_reserved_for(value, pod_.uid)) return value;
    if (json::find(value, {"status", "allocation"}).is_null()) {
      Json& finalizers = value["metadata"]["finalizers"];
      if (std::find(finalizers.begin(), finalizers.end(), api::kDeviceClaimFinalizer) == finalizers.end()) {
        finalizers.push_back(api::kDeviceClaimFinalizer);
        value = TRY(parts_.client.update(api::kResourceClaims, pod_.ns, value))->json();
      }
      value["status"]["allocation"] = claim.allocation;
    }
    api::reserve_for(value, pod_);
    object = TRY(parts_.client.update_status(api::kResourceClaims, pod_.ns, std::move(value)));
    ledger_->lock()->wrote(claim.uid, object->meta().revision);
    return object->json();
  }

  const ExtensionParts parts_;
  const SharedDeviceLedger ledger_;
  const api::Meta pod_;
  std::vector<Claim> claims_;
  const std::vector<DeviceDemand> demands_;
  const std::unique_ptr<ExtendedDemands> extended_;
  std::optional<Error> selector_error_;  // on any node
  uint64_t steps_left_ = kDeviceStepsOfPod;
  std::map<std::string, std::vector<std::string>> verdicts_;  // by node: preemption asks again, and frees no device
  Json node_;
  bool held_ = false;
};

class DynamicResources final : public Extension {
 public:
  explicit DynamicResources(const ExtensionParts& parts)
      : parts_(parts), claims_(parts.caches.of(api::kResourceClaims)), classes_(parts.caches.of(api::kDeviceClasses)) {
    using api::ObjectPtr;
    claims_.add_handler([this](const ObjectPtr& before, const ObjectPtr& after) {
      if (after)
        ledger_->lock()->see(after->meta().uid, after->meta().revision,
                             json::find(after->json(), {"status", "allocation"}));
      if (before && (!after || after->meta().uid != before->meta().uid)) ledger_->lock()->forget(before->meta().uid);
      parts_.waker.wake(*this);
    });
    parts.caches.of(api::kResourceSlices).add_handler([this](const ObjectPtr& before, const ObjectPtr& after) {
      ledger_->lock()->set_slice((after ? after : before)->key(), after ? json::find(after->json(), "spec") : Json());
      parts_.waker.wake(*this);
    });
    classes_.add_handler([this](const ObjectPtr&, const ObjectPtr&) { parts_.waker.wake(*this); });
  }

  std::string_view name() const override { return "DynamicResources"; }

  Result<std::unique_ptr<Needs>> prepare(const PodView& view, const api::ParsedObject& whole,
                                         const Snapshot&) override {
    if (view.shape->requests.others.empty() && !api::may_claim_devices(*whole)) return std::unique_ptr<Needs>();
    const Json& pod = whole.value();
    const auto wanted = api::device_claims_of(pod);
    // Also where no class provides them yet: the pod is then tried again when one does.
    std::map<std::string, std::string> extended;
    for (const auto& [resource, amount] : view.shape->requests.others)
      if (amount > 0 && resource.find('/') != std::string::npos)
        extended[resource] = api::class_of_extended_resource(classes_.all(), resource);
    if (wanted.empty() && extended.empty()) return std::unique_ptr<Needs>();
    if (auto leftover = leftover_extended_claim(parts_, pod)) return leftover;
    std::erase_if(extended, [](const auto& one) { return one.second.empty(); });
    api::Meta meta = api::parse_meta(pod);
    const auto find_class = [this](const std::string& name) {
      const api::ObjectPtr found = classes_.get(name);
      return found ? found->json() : Json();
    };
    std::vector<DeviceNeeds::Claim> claims;
    std::vector<DeviceDemand> demands;
    std::set<std::string> names;
    size_t bytes = 0;
    for (const api::PodDeviceClaim& entry : wanted) {
      const api::ObjectPtr object = TRY(find_claim(meta, entry));
      if (!names.insert(entry.name).second) continue;
      const Json value = object->json();
      if (json::find(value, {"status", "reservedFor"}).size() >= api::kMostUsersOfDeviceClaim &&
          !api::is_reserved_for(value, meta.uid))
        return Error(Reason::kConflict, "resourceclaim in use");
      DeviceNeeds::Claim claim{entry.name, object->meta().uid};
      claim.allocation = ledger_->lock()->allocation_of(claim.uid);
      claim.failed = device_binding(value, parts_.clock.now()) == DeviceBinding::kFailed;
      if (claim.allocation.is_null()) {
        bytes += object->bytes()->size();
        if (bytes > kMostUnallocatedClaimBytes)
          return Error(Reason::kInvalid, "the resourceclaims to allocate for one pod may have 256 KiB together");
        claim.demand = demands.size();
        demands.push_back(TRY(reader_.read(value, find_class)));
      }
      claims.push_back(std::move(claim));
    }
    return std::unique_ptr<Needs>(std::make_unique<DeviceNeeds>(
        parts_, ledger_, std::move(meta), std::move(claims), std::move(demands),
        std::make_unique<ExtendedDemands>(pod, std::move(extended), reader_, find_class)));
  }

 private:
  Result<api::ObjectPtr> find_claim(const api::Meta& pod, const api::PodDeviceClaim& entry) const {
    const std::string key = api::make_key(pod.ns, entry.name);
    api::ObjectPtr claim = claims_.get(key);
    if (!claim || !ledger_->lock()->knows(claim->meta().uid))
      return Error(Reason::kNotFound, "could not find ResourceClaim " + in_quotes(key));
    if (claim->meta().deleting)
      return Error(Reason::kGone, "resourceclaim " + in_quotes(entry.name) + " is being deleted");
    TRY(api::check_claim_owner(entry, claim->meta(), pod));
    return claim;
  }

  const ExtensionParts parts_;
  client::Cache &claims_, &classes_;
  const SharedDeviceLedger ledger_ = std::make_shared<Guarded<DeviceLedger>>();
  DemandReader reader_;
};

}  // namespace

std::unique_ptr<Extension> make_dynamic_resources(const ExtensionParts& parts) {
  return std::make_unique<DynamicResources>(parts);
}

}  // namespace skerry::scheduler
