#include "net/policy/mesh_controller.h"

#include <algorithm>
#include <atomic>
#include <map>
#include <set>
#include <utility>

#include "kube/api/mesh.h"
#include "kube/api/network_policy.h"
#include "kube/api/pod.h"
#include "kube/client/charter.h"
#include "kube/client/controller.h"
#include "kube/client/events.h"
#include "net/policy/authorization.h"
#include "net/policy/publisher.h"

namespace skerry::policy {
namespace {

constexpr size_t kMaxPolicyBytesOfNamespace = 256 << 10;
constexpr seconds kRetryInFullStore{5}, kStoreCheckInterval{10};
constexpr char kAcceptedCondition[] = "skerry.io/Accepted";
using api::mesh::kEnforcedCondition;

// Without a reason, the condition is true.
struct Objection {
  std::string reason{}, message{};
  const char* status = "False";
};

void put_policy_condition(Json& policy, const char* type, const Objection& objection, const Clock& clock) {
  const Json before = api::find_condition(policy, type);
  Json condition{{"type", type},
                 {"status", objection.reason.empty() ? "True" : objection.status},
                 {"observedGeneration", json::integer(policy, {"metadata", "generation"})}};
  if (!objection.reason.empty()) condition["reason"] = objection.reason;
  if (!objection.message.empty()) condition["message"] = objection.message;
  const bool is_unchanged = json::find(before, "status") == condition["status"];
  condition["lastTransitionTime"] =
      is_unchanged ? json::str(before, "lastTransitionTime") : format_rfc3339(clock.now());
  Json conditions = json::list_of(json::find(policy, "status"), "conditions");
  const auto place = std::find(conditions.begin(), conditions.end(), before);
  if (place == conditions.end()) conditions.push_back(std::move(condition));
  else *place = std::move(condition);
  policy["status"]["conditions"] = std::move(conditions);
}

// This shrinks the object, so even a full store accepts it. Returns whether there were any.
Result<bool> remove_policy_conditions(client::Client& client, const api::Object& object) {
  Json policy = object.json();
  Json others = Json::array();
  const Json& conditions = json::list_of(json::find(policy, "status"), "conditions");
  for (const Json& condition : conditions)
    if (const std::string type = json::str(condition, "type"); type != kAcceptedCondition && type != kEnforcedCondition)
      others.push_back(condition);
  if (others.size() == conditions.size()) return false;
  policy["status"]["conditions"] = std::move(others);
  const auto written = client.update_status(authorization_policies_gvr(), object.meta().ns, std::move(policy));
  if (!written && !written.error().is(Reason::kNotFound)) return written.error();
  return true;
}

// Returns whether it has written them. If the store has no room for the new conditions, it removes the outdated ones.
Result<bool> write_policy_status(client::Client& client, const api::Object& object, Json policy) {
  if (policy == object.json()) return false;
  const auto written = client.update_status(authorization_policies_gvr(), object.meta().ns, std::move(policy));
  if (written || written.error().is(Reason::kNotFound)) return written.has_value();
  if (written.error().is(Reason::kServiceUnavailable) && TRY(remove_policy_conditions(client, object))) return false;
  return written.error();
}

Result<std::vector<api::ObjectPtr>> list_if_served(client::Client& client, const api::Gvr& gvr) {
  Result<api::List> list = client.list(gvr);
  if (!list && !list.error().is(Reason::kNotFound)) return list.error();
  return list ? std::move(list->items) : std::vector<api::ObjectPtr>();
}

Result<bool> has_marker(client::Client& client) {
  const auto marker = client.get(api::kServices, "kube-system", api::mesh::kMarkerName);
  if (!marker && !marker.error().is(Reason::kNotFound)) return marker.error();
  return marker.has_value();
}

class MeshController final : public client::AddOn, client::Reconciler {
 public:
  explicit MeshController(client::AddOnContext& context)
      : context_(context),
        is_left_to_istio_(std::ranges::count(context.kinds, authorization_policies_gvr()) == 0),
        events_(context.client, context.executor, "skerry-mesh"),
        controller_("mesh", *this, context.executor) {
    if (is_left_to_istio_) return;
    follow(api::kNamespaces, [](const api::Object& space) { return api::mesh::has_label(space) ? "member" : ""; });
    follow(authorization_policies_gvr(), revision_of);
    follow(api::kNodes, [](const api::Object& node) { return lacks_proxy(node) ? "lacking" : ""; });
    follow(api::kNetworkIdentities, [](const api::Object& identity) {
      return api::mesh::namespace_of_identity(identity.meta().name).empty() ? "" : revision_of(identity);
    });
    follow(api::kServices, [](const api::Object& one) { return one.key() == api::mesh::kMarkerKey ? "marker" : ""; });
  }

  void start() override {
    if (!is_left_to_istio_) controller_.enqueue("store");
    is_store_exhausted_ = is_store_exhausted();
    controller_.enqueue("all");
    controller_.start();
  }
  void stop() override {
    controller_.stop();
    events_.stop();
  }

 private:
  static std::string revision_of(const api::Object& object) { return std::to_string(object.meta().revision); }

  static bool lacks_proxy(const api::Object& object) {
    const Json node = object.json();
    return !api::mesh::has_proxy(node) && json::str(api::find_condition(node, "Ready"), "status") == "True";
  }

  // `summary` returns what matters of an object, and nothing for one that does not matter.
  void follow(const api::Gvr& gvr, std::function<std::string(const api::Object&)> summary) {
    context_.caches.of(gvr).add_handler(
        [this, summary = std::move(summary)](const api::ObjectPtr& before, const api::ObjectPtr& after) {
          if ((before ? summary(*before) : "") != (after ? summary(*after) : "")) controller_.enqueue("all");
        });
  }

  // At 110% of its limit the store refuses the nodes' updates, so a node that has lost its proxy would go unnoticed.
  // The two thresholds differ, because the conditions themselves change the store's size.
  bool is_store_exhausted() const { return context_.store_usage() > (is_store_exhausted_ ? 1.0 : 1.05); }

  client::Outcome check_store() {
    const bool is_exhausted = is_store_exhausted();
    if (is_store_exhausted_.exchange(is_exhausted) != is_exhausted) controller_.enqueue("all");
    return {kStoreCheckInterval};
  }

  Result<client::Outcome> reconcile(const client::Key& key) override {
    if (key == "store") return check_store();
    if (is_left_to_istio_) {
      TRY(withdraw_mesh(context_.client, context_.clock, "Istio's CRDs are installed, so the mesh is left to Istio"));
      return client::Outcome{};
    }
    std::map<std::string, Json> members;  // with their policies
    for (const api::ObjectPtr& space : context_.caches.of(api::kNamespaces).all())
      if (api::mesh::has_label(*space)) members[space->meta().name] = Json::array();
    const std::vector<api::ObjectPtr> policies = context_.caches.of(authorization_policies_gvr()).all();
    const std::set<std::string> too_large = assign_policies(policies, members);
    // No failure may keep another policy's status from being corrected.
    const std::map<std::string, Error> unpublished = publish(members);
    Status result = unpublish_all_but(members);
    if (!unpublished.empty()) result = unpublished.begin()->second;
    Objection unenforced = find_nodes_without_proxy();
    if (unenforced.reason.empty() && is_store_exhausted_)
      unenforced = {"DatastoreFull", "the datastore may refuse the nodes' reports", "Unknown"};
    for (const api::ObjectPtr& policy : policies) {
      const std::string& ns = policy->meta().ns;
      const bool is_root = ns == kMeshRootNamespace;
      Objection objection = unenforced;
      if (is_root ? members.empty() : !members.contains(ns))
        objection = {"NotInMesh", std::string(is_root ? "no namespace has" : "the namespace lacks") + " the label " +
                                      api::mesh::kLabel + "=" + api::mesh::kLabelValue};
      else if (const auto failed = is_root ? unpublished.begin() : unpublished.find(ns); failed != unpublished.end())
        objection = {"NotPublished", "the nodes may have older policies: " + failed->second.message, "Unknown"};
      else if (too_large.contains(ns))
        objection = {"TooLarge", "the policies of this namespace exceed 256 KiB, so its pods accept no connections"};
      if (Status reported = report(*policy, objection); result) result = std::move(reported);
    }
    if (result) return client::Outcome{};
    if (!result.error().is(Reason::kServiceUnavailable)) return result.error();
    return client::Outcome{kRetryInFullStore};  // The back-off would delay policies long after there is room.
  }

  // Returns the namespaces whose policies are too large. Each gets one in their place that allows nothing.
  static std::set<std::string> assign_policies(const std::vector<api::ObjectPtr>& policies,
                                               std::map<std::string, Json>& members) {
    std::map<std::string, std::map<std::string, Json>> by_namespace;
    for (const api::ObjectPtr& policy : policies)
      by_namespace[policy->meta().ns][policy->meta().name] = published_authorization(policy->json());
    std::set<std::string> too_large;
    for (auto& [ns, by_name] : by_namespace) {
      if (json::dump(Json(by_name)).size() > kMaxPolicyBytesOfNamespace) {
        too_large.insert(ns);
        by_name = {{"", {{"namespace", ns}, {"name", "(too large)"}}}};
      }
      for (auto& [member, list] : members)
        if (member == ns || ns == kMeshRootNamespace)
          for (const auto& entry : by_name) list.push_back(entry.second);
    }
    return too_large;
  }

  // The marker exists for as long as any identity does, so that withdraw_mesh() can go by it.
  // Returns the error for each namespace that is not up to date.
  std::map<std::string, Error> publish(const std::map<std::string, Json>& members) {
    std::map<std::string, Error> failures;
    if (members.empty()) return failures;
    client::Client& client = context_.client;
    const Result<bool> marked = client::put_charter(client, {{"metadata", {{"name", api::mesh::kMarkerName}}}});
    for (const auto& [ns, policies] : members) {
      const Status put = marked
                             ? put_identity(client, api::mesh::identity_name(ns), {{"mesh", {{"policies", policies}}}})
                             : marked.error();
      if (!put) failures.emplace(ns, put.error());
    }
    return failures;
  }

  Status unpublish_all_but(const std::map<std::string, Json>& members) {
    client::Client& client = context_.client;
    for (const api::ObjectPtr& identity : TRY(list_if_served(client, api::kNetworkIdentities))) {
      const std::string ns = api::mesh::namespace_of_identity(identity->meta().name);
      if (!ns.empty() && !members.contains(ns)) TRY(put_identity(client, identity->meta().name, Json()));
    }
    return members.empty() ? client::remove_charter(client, api::mesh::kMarkerName) : Status();
  }

  Objection find_nodes_without_proxy() const {
    std::set<std::string> names;
    for (const api::ObjectPtr& node : context_.caches.of(api::kNodes).all())
      if (lacks_proxy(*node)) names.insert(node->meta().name);
    if (names.empty()) return {};
    const std::string more = names.size() > 1 ? " and " + std::to_string(names.size() - 1) + " more" : "";
    return {"NodesNotReady", "the mesh proxy is not running on the node " + *names.begin() + more};
  }

  Status report(const api::Object& object, Objection unenforced) {
    Json policy = object.json();
    const Authorization read = read_authorization(published_authorization(policy), object.meta().ns);
    const Objection unaccepted{read.problem.empty() ? "" : "UnsupportedValue", read.problem};
    if (read.policies.empty()) unenforced = unaccepted;
    const bool is_new = json::str(api::find_condition(policy, kAcceptedCondition), "message") != read.problem;
    put_policy_condition(policy, kAcceptedCondition, unaccepted, context_.clock);
    put_policy_condition(policy, kEnforcedCondition, unenforced, context_.clock);
    if (TRY(write_policy_status(context_.client, object, std::move(policy))) && is_new && !read.problem.empty())
      events_.record(client::reference_to(authorization_policies_gvr(), "AuthorizationPolicy", object), "Warning",
                     "NotHonoured", read.problem);
    return {};
  }

  client::AddOnContext& context_;
  const bool is_left_to_istio_;
  std::atomic<bool> is_store_exhausted_{false};
  client::EventRecorder events_;
  client::Controller controller_;
};

}  // namespace

bool needs_mesh_controller(const api::Object& object) {
  return !object.meta().ns.empty() || api::mesh::has_label(object);
}

std::unique_ptr<client::AddOn> make_mesh_controller(client::AddOnContext& context) {
  return std::make_unique<MeshController>(context);
}

Status mark_enforcement_unknown(client::Client& client, const Clock& clock) {
  const Objection unconfirmed{"LeaderWithoutMesh",
                              "no server with the mesh leads. Under another leader, the policy is not enforced",
                              "Unknown"};
  for (const api::ObjectPtr& object : TRY(list_if_served(client, authorization_policies_gvr()))) {
    Json policy = object->json();
    if (json::str(api::find_condition(policy, kEnforcedCondition), "status") != "True") continue;
    put_policy_condition(policy, kEnforcedCondition, unconfirmed, clock);
    TRY(write_policy_status(client, *object, std::move(policy)));
  }
  return {};
}

Status withdraw_mesh(client::Client& client, const Clock& clock, const std::string& why) {
  const bool was_published = TRY(has_marker(client));
  for (const api::ObjectPtr& object : TRY(list_if_served(client, authorization_policies_gvr()))) {
    Json policy = object->json();
    const std::string status = json::str(api::find_condition(policy, kEnforcedCondition), "status");
    // An earlier release lets users delete the marker, so a condition may be true without it.
    if (status.empty() || (status == "False" && !was_published)) continue;
    put_policy_condition(policy, kEnforcedCondition, {"MeshOff", why}, clock);
    TRY(write_policy_status(client, *object, std::move(policy)));
  }
  if (!was_published) return {};
  for (const api::ObjectPtr& identity : TRY(list_if_served(client, api::kNetworkIdentities)))
    if (!api::mesh::namespace_of_identity(identity->meta().name).empty())
      TRY(put_identity(client, identity->meta().name, Json()));
  return client::remove_charter(client, api::mesh::kMarkerName);
}

Status withdraw_unused_mesh(client::Client& client, const Clock& clock) {
  if (!TRY(has_marker(client))) return {};
  api::Options members;
  members.label_selector = std::string(api::mesh::kLabel) + "=" + api::mesh::kLabelValue;
  if (!TRY(client.list(api::kNamespaces, "", members)).items.empty()) return {};
  return withdraw_mesh(client, clock, "no namespace is in the mesh");
}

}  // namespace skerry::policy
