#include "delivery/rollouts/traffic.h"

#include <algorithm>

#include "control/controllers/object_util.h"
#include "delivery/rollouts/objects.h"
#include "kube/api/ingress.h"
#include "kube/api/traffic.h"
#include "lib/base/strings.h"

namespace skerry::rollouts {
namespace {

std::string nginx_prefix(const Json& canary) {
  return json::str(canary, {"trafficRouting", "nginx", "annotationPrefix"}, "nginx.ingress.kubernetes.io") + "/";
}

Json canary_annotations(const Json& canary, const Route& route) {
  const Json& nginx = json::find(canary, {"trafficRouting", "nginx"});
  const std::string prefix = nginx_prefix(canary);
  Json notes = json::object_or_empty(json::find(nginx, "canaryIngressAnnotations"));
  for (auto& [key, value] : json::object_or_empty(json::find(nginx, "additionalIngressAnnotations")).items())
    notes[key.starts_with(prefix) ? key : prefix + key] = value;
  notes[prefix + "canary"] = "true";
  notes[prefix + "canary-weight"] = std::to_string(route.weight);
  if (whole_weight(canary) != 100) notes[prefix + "canary-weight-total"] = std::to_string(whole_weight(canary));
  for (const Json& match : json::list_of(route.header, "match")) {
    notes[prefix + "canary-by-header"] = json::str(match, "headerName");
    notes[prefix + "canary-by-header-pattern"] = "^" + pattern_of(json::find(match, "headerValue")) + "$";
    notes.erase(prefix + "canary-by-header-value");
  }
  if (!route.mirror.is_null()) {
    notes[api::kMirrorService] = json::str(canary, "canaryService");
    notes[api::kMirrorPercent] = std::to_string(json::integer(route.mirror, "percentage", 100));
    if (const std::string match = mirror_pattern(route.mirror); !match.empty()) notes[api::kMirrorMatch] = match;
  }
  return notes;
}

}  // namespace

Result<Json> canary_ingress(const Json& canary, const Json& stable, const Route& route) {
  const std::string service = json::str(canary, "stableService");
  Json made;
  for (Json rule : json::array_or_empty(json::find(stable, {"spec", "rules"}))) {
    Json paths;
    for (const Json& path : json::array_or_empty(json::find(rule, {"http", "paths"})))
      if (json::str(path, {"backend", "service", "name"}) == service)
        paths.emplace_back(path)["backend"]["service"]["name"] = json::str(canary, "canaryService");
    if (paths.empty()) continue;
    rule["http"]["paths"] = std::move(paths);
    made["spec"]["rules"].push_back(std::move(rule));
  }
  if (made.is_null())
    return invalid("Ingress " + in_quotes(json::str(stable, {"metadata", "name"})) + " has no path to the Service " +
                   in_quotes(service));
  for (const char* field : {"ingressClassName", "tls"})
    if (stable["spec"].contains(field)) made["spec"][field] = stable["spec"][field];
  Json& notes = made["metadata"]["annotations"] = canary_annotations(canary, route);
  constexpr char kClass[] = "kubernetes.io/ingress.class";
  if (const std::string name = controllers::annotation(stable, kClass); !name.empty()) notes[kClass] = name;
  return made;
}

Status point_service(client::Client& client, const api::Object& service, const std::string& rollout,
                     const std::string& hash) {
  Json patch;
  patch["metadata"]["resourceVersion"] = std::to_string(service.meta().revision);
  patch["metadata"]["annotations"][kManagedBy] = rollout.empty() ? Json() : Json(rollout);
  patch["spec"]["selector"][kHashLabel] = hash.empty() ? Json() : Json(hash);
  TRY(client.patch(api::kServices, service.meta().ns, service.meta().name, api::PatchType::kMerge, std::move(patch)));
  return {};
}

Status Traffic::observe(Observed& observed) {
  const Json& strategy = strategy_of(observed.spec);
  for (const std::string& name : services_of(observed.spec)) {
    services_.push_back(TRY(get_named(client_, api::kServices, rollout_.ns, name)));
    const Json service = services_.back()->json();
    if (const std::string other = controllers::annotation(service, kManagedBy);
        !other.empty() && other != rollout_.name)
      return invalid("Service " + in_quotes(name) + " is managed by another Rollout, " + other);
    Json selector = json::object_or_empty(json::find(service, {"spec", "selector"}));
    observed.selected[name] = json::str(selector, kHashLabel);
    selector.erase(kHashLabel);
    if (!api::LabelSelector::from_map(selector).matches_json(
            json::find(observed.spec, {"template", "metadata", "labels"})))
      return invalid("Service " + in_quotes(name) + " does not select the labels of the template");
  }
  for (const std::string& name : stable_ingresses_of(observed.spec)) {
    Json stable = TRY(get_named(client_, api::kIngresses, rollout_.ns, name))->json();
    TRY(canary_ingress(strategy, stable, {}));
    stables_[rollout_.name + "-" + name + "-canary"] = std::move(stable);
  }
  canaries_ = TRY(list_owned(client_, api::kIngresses, rollout_));
  for (const auto& ingress : canaries_) {
    const auto weight = parse_int(controllers::annotation(ingress->json(), nginx_prefix(strategy) + "canary-weight"));
    observed.weight = std::clamp(weight.value_or(0), observed.weight, whole_weight(strategy));
  }
  return {};
}

Status Traffic::steer(const Observed& observed, const Plan& plan) {
  TRY(write_ingresses(strategy_of(observed.spec), plan.route));
  for (const auto& service : services_) {
    const std::string& hash = plan.selected.at(service->meta().name);
    if (hash != observed.selected.at(service->meta().name)) TRY(point_service(client_, *service, rollout_.name, hash));
  }
  return {};
}

Result<bool> Traffic::has_arrived(const Plan& plan) {
  for (const auto& service : services_) {
    const std::string& hash = plan.selected.at(service->meta().name);
    for (const auto& slice : TRY(list_owned(client_, api::kEndpointSlices, service->meta()))) {
      const Json value = slice->json();
      for (const Json& endpoint : json::list_of(value, "endpoints")) {
        const auto pod = get_named(client_, api::kPods, rollout_.ns, json::str(endpoint, {"targetRef", "name"}));
        if (!pod || hash.empty()) continue;
        const std::string* has = api::find_label((*pod)->meta().labels, kHashLabel);
        if (has == nullptr || *has != hash) return false;
      }
    }
  }
  return true;
}

Status Traffic::write_ingresses(const Json& canary, const Route& route) {
  for (const auto& ingress : canaries_)
    if (!stables_.contains(ingress->meta().name)) TRY(remove_object(client_, api::kIngresses, *ingress));
  for (const auto& entry : stables_) {
    Json wanted = TRY(canary_ingress(canary, entry.second, route));
    const auto there = std::ranges::find_if(canaries_, [&](auto& i) { return i->meta().name == entry.first; });
    if (there == canaries_.end()) {
      TRY(create_owned(client_, api::kIngresses, "Ingress", entry.first, std::move(wanted), "Rollout", rollout_));
      continue;
    }
    Json value = (*there)->json();
    if (value["spec"] == wanted["spec"] && value["metadata"]["annotations"] == wanted["metadata"]["annotations"])
      continue;
    value["spec"] = wanted["spec"];
    value["metadata"]["annotations"] = wanted["metadata"]["annotations"];
    TRY(client_.update(api::kIngresses, rollout_.ns, std::move(value)));
  }
  return {};
}

}  // namespace skerry::rollouts
