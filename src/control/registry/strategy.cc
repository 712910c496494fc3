#include "control/registry/strategy.h"

#include "kube/api/field_errors.h"

namespace skerry::registry {
namespace {

// For a kind whose generation counts changes alone.
Status begin_without_generation(StrategyContext&, Json& object) {
  object["metadata"].erase("generation");
  return {};
}

// A signer may neither backdate nor postdate a certificate by more than the usual difference between clocks.
Status check_pod_certificate_start(StrategyContext& context, Json& request, const Json& old) {
  const std::string text = json::str(request, {"status", "notBefore"});
  const auto start = parse_rfc3339(text);
  if (!start || !json::str(old, {"status", "notBefore"}).empty()) return {};
  constexpr std::chrono::minutes kTolerance{5};
  api::FieldErrors errors;
  if (const WallTime now = context.clock.now(); *start <= now - kTolerance || *start >= now + kTolerance)
    errors.invalid("status.notBefore", text, "must be set to within 5 minutes of kube-apiserver's current time");
  return errors.to_status("certificates.k8s.io", "PodCertificateRequest", json::str(old, {"metadata", "name"}));
}

struct NamedStrategy {
  std::string_view collection;
  Strategy strategy;
};

constexpr NamedStrategy kStrategies[] = {
    {"pods", {prepare_pod, prepare_pod_update, nullptr, prepare_pod_status}},
    {"services", {prepare_service, prepare_service_update}},
    {"namespaces", {prepare_namespace, prepare_namespace_update}},
    {"nodes", {prepare_node, prepare_node_update}},
    {"limitranges", {prepare_limit_range, nullptr}},
    {"persistentvolumes", {prepare_volume, nullptr, nullptr, prepare_volume_status}},
    {"persistentvolumeclaims", {prepare_claim, prepare_claim_update}},
    {"csidrivers.storage.k8s.io", {begin_without_generation, nullptr}},
    {"jobs.batch", {prepare_job, nullptr}},
    {"resourceslices.resource.k8s.io", {prepare_devices, prepare_devices_update}},
    {"certificatesigningrequests.certificates.k8s.io", {prepare_csr, prepare_csr_update}},
    {"podcertificaterequests.certificates.k8s.io", {nullptr, nullptr, nullptr, check_pod_certificate_start}},
    {"apiservices.apiregistration.k8s.io", {prepare_api_service, nullptr}},
    {"customresourcedefinitions.apiextensions.k8s.io", {prepare_crd, prepare_crd_update, prepare_crd_delete}},
};

}  // namespace

Strategy strategy_of(std::string_view collection) {
  for (const NamedStrategy& named : kStrategies)
    if (named.collection == collection) return named.strategy;
  return {};
}

bool waits_for_finalizers(const api::Resource& row, const Json& object) {
  if (!json::array_or_empty(json::find(object, {"metadata", "finalizers"})).empty()) return true;
  return row.is("", "Namespace") && !json::array_or_empty(json::find(object, {"spec", "finalizers"})).empty();
}

bool is_heartbeat(const api::Resource& row, const Json& object, const Json& old) {
  bool lease = row.is("coordination.k8s.io", "Lease"), node = row.is("", "Node");
  if (!lease && !node) return false;
  auto stripped = [&](const Json& full) {
    Json copy = full;
    if (auto meta = copy.find("metadata"); meta != copy.end()) meta->erase("resourceVersion");
    if (lease && copy.contains("spec")) copy["spec"].erase("renewTime");
    if (node && copy.contains("status") && copy["status"].contains("conditions"))
      for (Json& condition : copy["status"]["conditions"])
        if (condition.is_object()) condition.erase("lastHeartbeatTime");
    return copy;
  };
  return stripped(object) == stripped(old);
}

}  // namespace skerry::registry
