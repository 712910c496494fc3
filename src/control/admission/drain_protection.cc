#include "control/admission/drain_protection.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "kube/api/node.h"
#include "kube/api/pod.h"
#include "kube/departure/check.h"
#include "lib/base/absence.h"
#include "lib/base/guarded.h"

namespace skerry::admission {
namespace {

// Nodes that a check has not probed by then count as down.
constexpr seconds kDrainProbeBudget{15};

// Draining a machine that is already unreachable takes nothing from the cluster.
bool is_being_drained(const Json& node) {
  return json::boolean(node, {"spec", "unschedulable"}) &&
         json::str(api::find_condition(node, "Ready"), "status") != "Unknown";
}

class DrainProtection final : public Plugin {
 public:
  DrainProtection(Reader reader, departure::Probes probes, const Clock& clock)
      : reader_(std::move(reader)), probes_(std::move(probes)), clock_(clock) {}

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
  // A drain sends its evictions at once. Those that arrived before `since` share the results of the probes.
  struct Evidence {
    MonoTime since = MonoTime::min();
    std::optional<std::vector<departure::Voter>> voters{};
    std::map<std::string, bool> responds{};
  };
  using NodeVersion = std::pair<std::string, int64_t>;  // The name and the revision.

  // Parses only the Nodes that have changed since the last call.
  std::vector<departure::Node> read_nodes() {
    auto parsed = parsed_nodes_.lock();
    const auto before = std::exchange(*parsed, {});
    std::vector<departure::Node> nodes;
    for (const api::ObjectPtr& object : reader_.list(api::kNodes, "")) {
      const NodeVersion version{object->meta().name, object->meta().revision};
      const auto known = before.find(version);
      nodes.push_back(known != before.end() ? known->second : departure::nodes_in({object}).front());
      parsed->emplace(version, nodes.back());
    }
    return nodes;
  }

  // A tenant may evict its own pods, but must not learn the names of other tenants' claims. So the verdict names only
  // claims that start with `claim_prefix`.
  departure::Verdict check_drain(const std::string& name, const std::string& claim_prefix) {
    const MonoTime arrival = clock_.mono();
    const Absence blocking;
    if (!blocking.allowed())
      return {{"The server is too busy to check whether the cluster can spare " + name + "."}, {}};
    auto evidence = evidence_.lock();
    if (evidence->since <= arrival) *evidence = {.since = clock_.mono()};

    departure::Cluster cluster{read_nodes()};
    const auto self = std::ranges::find(cluster.nodes, name, &departure::Node::name);
    if (probes_.members && self != cluster.nodes.end() && self->server) {
      auto& voters = evidence->voters;
      if (!voters) voters = departure::voters_in(probes_.members());
      cluster.voters = *voters;
    }
    cluster.volumes = departure::volumes_in(reader_.list(api::kPersistentVolumes, ""));
    for (departure::Volume& volume : cluster.volumes)
      if (!volume.claim.starts_with(claim_prefix)) volume.claim.clear();
    cluster.addresses = departure::addresses_in(reader_.list(api::kServices, ""));
    cluster.responds = [&](const std::string& node) {
      const auto [result, is_new] = evidence->responds.try_emplace(node, false);
      if (is_new && clock_.mono() < evidence->since + kDrainProbeBudget) result->second = probes_.responds(node);
      return result->second;
    };
    return departure::check(cluster, name, departure::Action::kDrain);
  }

  void warn_of_risks(Attempt& attempt) {
    const departure::Verdict verdict = check_drain(attempt.name(), "");
    for (const auto* texts : {&verdict.refusals, &verdict.warnings})
      attempt.warnings.insert(attempt.warnings.end(), texts->begin(), texts->end());
  }

  Status check_eviction(const api::Request& request) {
    const api::ObjectPtr object = reader_.find(api::kPods, request.ns, request.name);
    const Json pod = object ? object->json() : Json();
    if (!object || api::is_pod_terminal(pod) || !json::str(pod, {"metadata", "deletionTimestamp"}).empty()) return {};
    const api::ObjectPtr node = reader_.find(api::kNodes, "", json::str(pod, {"spec", "nodeName"}));
    if (!node || !is_being_drained(node->json())) return {};

    const departure::Verdict verdict = check_drain(node->meta().name, request.ns + "/");
    if (verdict.allows()) return {};
    // With a Retry-After, client-go would retry ten times before it shows the message.
    return Error(Reason::kTooManyRequests, verdict.why_not() + " To drain the node anyway, add --disable-eviction.");
  }

  const Reader reader_;
  const departure::Probes probes_;
  const Clock& clock_;
  Guarded<Evidence> evidence_;
  Guarded<std::map<NodeVersion, departure::Node>> parsed_nodes_;
};

}  // namespace

std::unique_ptr<Plugin> make_drain_protection(Reader reader, departure::Probes probes, const Clock& clock) {
  return std::make_unique<DrainProtection>(std::move(reader), std::move(probes), clock);
}

}  // namespace skerry::admission
