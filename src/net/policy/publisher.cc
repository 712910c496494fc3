#include "net/policy/publisher.h"

#include <atomic>

#include "kube/api/mesh.h"
#include "kube/api/network_policy.h"
#include "kube/api/pod.h"
#include "kube/client/charter.h"
#include "kube/client/controller.h"
#include "kube/client/events.h"
#include "net/policy/charter.h"
#include "net/policy/policy.h"

namespace skerry::policy {
namespace {

// All other keys are names of identities: a pod's is its uid.
constexpr char kPoliciesKey[] = "/policies", kChartersKey[] = "/charters";

Status unless_gone(Status removed) { return removed || !removed.error().is(Reason::kNotFound) ? removed : Status(); }

class Publisher final : public client::AddOn, client::Reconciler {
 public:
  Publisher(client::AddOnContext& context, bool enabled)
      : client_(context.client),
        caches_(context.caches),
        enabled_(enabled),
        events_(client_, context.executor, "skerry-policy"),
        controller_("policy", *this, context.executor, 8) {
    caches_.of(api::kServices).add_handler([this](Changed before, Changed after) {
      const api::Meta& meta = (after ? after : before)->meta();
      if (enabled_ && api::make_key(meta.ns, meta.name) == api::mesh::kMarkerKey) controller_.enqueue(kPoliciesKey);
      if (decided_ && meta.ns == kCharterSpace && meta.name.starts_with(kCharterOn)) controller_.enqueue(kChartersKey);
    });
    controller_.enqueue(kPoliciesKey);
    if (!enabled) return;
    follow_policies(api::kNetworkPolicies, Tier::kNamespace);
    follow_policies(api::kAdminNetworkPolicies, Tier::kAdmin);
    follow_policies(api::kBaselineNetworkPolicies, Tier::kBaseline);
    caches_.of(api::kNodes);
    follow(api::kPods, [](const api::Object& pod) { return pod.meta().uid; });
    follow(api::kNamespaces, [](const api::Object& space) { return namespace_identity_name(space.meta().name); });
    follow(api::kNetworkIdentities, [](const api::Object& identity) { return identity.meta().name; });
  }

  void start() override { controller_.start(); }
  void stop() override {
    controller_.stop();
    events_.stop();
  }

 private:
  using Changed = const api::ObjectPtr&;
  using NameOf = std::string (*)(const api::Object&);

  void follow_policies(const api::Gvr& gvr, Tier tier) {
    policies_.push_back(&caches_.of(gvr));
    policies_.back()->add_handler([this, gvr, tier](Changed before, Changed after) {
      if (!before || !after) controller_.enqueue(kPoliciesKey);
      if (tier == Tier::kNamespace || !after || (before && before->meta().generation == after->meta().generation))
        return;
      if (const Policy policy = read_policy(tier, after->json()); !policy.remark.empty())
        events_.record(client::reference_to(gvr, policy.kind(), *after), "Warning", "NotHonoured", policy.remark);
    });
  }

  void follow(const api::Gvr& gvr, NameOf name_of) {
    client::Cache& cache = caches_.of(gvr);
    named_.emplace_back(&cache, name_of);
    cache.add_index("identity", [name_of](const api::Object& object) { return std::vector{name_of(object)}; });
    cache.add_handler([this, name_of](Changed before, Changed after) {
      for (const api::ObjectPtr& object : {before, after})
        if (object && wanted_) controller_.enqueue(name_of(*object));
    });
  }

  Result<client::Outcome> reconcile(const client::Key& key) override {
    if (key == kPoliciesKey) decide();
    else if (key == kChartersKey) TRY(write_charters());
    else if (api::mesh::namespace_of_identity(key).empty()) return write_identity(key);
    return client::Outcome{};
  }

  void decide() {
    const bool any = std::ranges::any_of(policies_, [](client::Cache* cache) { return !cache->all().empty(); }) ||
                     (enabled_ && caches_.of(api::kServices).get(api::mesh::kMarkerKey));
    const bool changed = wanted_.exchange(any) != any;
    if (decided_ && !changed) return;
    for (const auto& [cache, name_of] : named_)
      for (const api::ObjectPtr& object : cache->all()) controller_.enqueue(name_of(*object));
    // Behind them: a node that began without the identities would cut what is allowed.
    controller_.enqueue(kChartersKey);
    decided_ = true;
  }

  Status write_charters() {
    for (const bool on : {true, false}) {
      const char* name = on ? kCharterOn : kCharterOff;
      Json service;
      service["metadata"]["name"] = name;
      if (on != enabled_ || (on && !wanted_)) TRY(client::remove_charter(client_, name));
      else TRY(client::put_charter(client_, std::move(service)));
    }
    return {};
  }

  Result<client::Outcome> write_identity(const std::string& name) {
    client::Outcome outcome;
    Json spec;
    for (const api::ObjectPtr& space : caches_.of(api::kNamespaces).by_index("identity", name))
      spec = identity_of_namespace(*space);
    for (const api::ObjectPtr& pod : caches_.of(api::kPods).by_index("identity", name)) {
      const Json value = pod->json();
      const api::ObjectPtr machine = caches_.of(api::kNodes).get(json::str(value, {"spec", "nodeName"}));
      const Json node = machine ? machine->json() : Json();
      if (Json identity = identity_of_pod(value, node); identity.contains("addresses")) spec = std::move(identity);
      // The cache of nodes may be behind.
      if (ranges_of_node(node).empty() && !json::str(value, {"status", "podIP"}).empty() && wanted_)
        outcome.requeue_after = seconds(2);
    }
    TRY(put_identity(client_, name, wanted_ ? std::move(spec) : Json()));
    return outcome;
  }

  client::Client& client_;
  client::CacheSet& caches_;
  const bool enabled_;
  std::vector<client::Cache*> policies_;
  std::vector<std::pair<client::Cache*, NameOf>> named_;
  std::atomic<bool> decided_{false}, wanted_{false};
  client::EventRecorder events_;
  client::Controller controller_;
};

}  // namespace

Status put_identity(client::Client& client, const std::string& name, Json spec) {
  // Not from the cache, which may not show yet what was written a moment ago.
  const auto there = client.get(api::kNetworkIdentities, "", name);
  if (!there && !there.error().is(Reason::kNotFound)) return there.error();
  if (spec.is_null()) return there ? unless_gone(client.remove(api::kNetworkIdentities, "", name)) : Status();
  Json identity = there ? (*there)->json() : Json();
  if (json::find(identity, "spec") == spec) return {};
  identity["apiVersion"] = api::kNetworkIdentities.api_version();
  identity["kind"] = "NetworkIdentity";
  identity["metadata"]["name"] = name;
  identity["spec"] = std::move(spec);
  TRY(there ? client.update(api::kNetworkIdentities, "", std::move(identity))
            : client.create(api::kNetworkIdentities, "", std::move(identity)));
  return {};
}

Status withdraw_off_charter(client::Client& client) { return client::remove_charter(client, kCharterOff); }

std::unique_ptr<client::AddOn> make_publisher(client::AddOnContext& context, bool enabled) {
  return std::make_unique<Publisher>(context, enabled);
}

}  // namespace skerry::policy
