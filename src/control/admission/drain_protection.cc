#include "control/admission/drain_protection.h"

#include <utility>

#include "kube/api/node.h"
#include "kube/api/pod.h"
#include "kube/departure/check.h"

namespace skerry::admission {
namespace {

// Draining a machine that is already unreachable takes nothing from the cluster.
bool is_being_drained(const Json& node) {
  return json::boolean(node, {"spec", "unschedulable"}) &&
         json::str(api::find_condition(node, "Ready"), "status") != "Unknown";
}

class DrainProtection final : public Plugin {
 public:
  DrainProtection(Reader reader, std::function<Json()> members)
      : reader_(std::move(reader)), members_(std::move(members)) {}

  std::string_view name() const override { return "DrainProtection"; }

  Status validate(Attempt& attempt) override {
    const api::Request& request = attempt.request;
    if (request.subresource == "eviction" && request.gvr == api::kPods) return check_eviction(request);
    if (attempt.is(api::kNodes) && attempt.object != nullptr && attempt.existing != nullptr &&
        !json::boolean(*attempt.existing, {"spec", "unschedulable"}) && is_being_drained(*attempt.object) &&
        api::node_of_user(request.user.name).empty())
      warn_of_risks(attempt);
    return {};
  }

 private:
  departure::Cluster read_cluster() const {
    return {departure::nodes_in(reader_.list(api::kNodes, "")), departure::voters_in(members_ ? members_() : Json()),
            departure::volumes_in(reader_.list(api::kPersistentVolumes, "")),
            departure::addresses_in(reader_.list(api::kServices, ""))};
  }

  void warn_of_risks(Attempt& attempt) const {
    const departure::Verdict verdict = departure::check(read_cluster(), attempt.name(), departure::Action::kDrain);
    for (const auto* texts : {&verdict.refusals, &verdict.warnings})
      attempt.warnings.insert(attempt.warnings.end(), texts->begin(), texts->end());
  }

  Status check_eviction(const api::Request& request) const {
    const api::ObjectPtr object = reader_.find(api::kPods, request.ns, request.name);
    const Json pod = object ? object->json() : Json();
    if (!object || api::is_pod_terminal(pod) || !json::str(pod, {"metadata", "deletionTimestamp"}).empty()) return {};
    const api::ObjectPtr node = reader_.find(api::kNodes, "", json::str(pod, {"spec", "nodeName"}));
    if (!node || !is_being_drained(node->json())) return {};

    departure::Cluster cluster = read_cluster();
    // A tenant may evict its own pods, but must not learn the names of other tenants' claims.
    for (departure::Volume& volume : cluster.volumes)
      if (!volume.claim.starts_with(request.ns + "/")) volume.claim.clear();
    const departure::Verdict verdict = departure::check(cluster, node->meta().name, departure::Action::kDrain);
    if (verdict.allows()) return {};
    // With a Retry-After, client-go would retry ten times before it shows the message.
    return Error(Reason::kTooManyRequests, verdict.why_not() + " To drain the node anyway, add --disable-eviction.");
  }

  const Reader reader_;
  const std::function<Json()> members_;
};

}  // namespace

std::unique_ptr<Plugin> make_drain_protection(Reader reader, std::function<Json()> members) {
  return std::make_unique<DrainProtection>(std::move(reader), std::move(members));
}

}  // namespace skerry::admission
