#include "control/apiserver/remote_apis.h"

#include <algorithm>

#include "kube/api/apiregistrationv1.h"
#include "kube/api/catalog.h"

namespace skerry::apiserver {
namespace {

constexpr MetricSpec kApiServiceOutages{"aggregator_unavailable_apiservice_total",
                                        "Times that an APIService has become unavailable.", "name,reason"};

// These APIs are read-only by definition, so their servers store nothing unless their discovery says otherwise.
bool is_metrics_group(std::string_view group) {
  return group == "metrics.k8s.io" || group == "custom.metrics.k8s.io" || group == "external.metrics.k8s.io";
}

std::optional<api::RemoteApi> read_remote(const api::ParsedObject& object) {
  // Nearly all are local: they need no parsing.
  if (!object || !api::apiregistrationv1::APIService(*object).spec().service()) return std::nullopt;
  auto remote = api::remote_api(object.value());
  if (!remote) return std::nullopt;
  const bool built_in = std::ranges::any_of(api::Catalog::builtin(), [&](const api::Resource& row) {
    return row.group == remote->group && row.version == remote->version;
  });
  return built_in ? std::nullopt : remote;
}

}  // namespace

void RemoteApis::set(std::string_view name, const api::ParsedObject& object) {
  auto remote = read_remote(object);
  if (!remote && empty()) return;
  auto all = all_.lock();
  auto known = all->find(name);
  if (remote) {
    const bool same =
        known != all->end() && known->second->api.ns == remote->ns && known->second->api.service == remote->service;
    auto documents = same ? known->second->documents : std::make_shared<const RemoteDocuments>();
    (*all)[std::string(name)] =
        std::make_shared<const RemoteApiState>(RemoteApiState{std::move(*remote), std::move(documents)});
  } else if (known != all->end()) {
    all->erase(known);
  }
  count_ = all->size();
}

void RemoteApis::learn(std::string_view name, RemoteDocuments documents) {
  auto all = all_.lock();
  auto known = all->find(name);
  if (known == all->end()) return;
  known->second = std::make_shared<const RemoteApiState>(
      RemoteApiState{known->second->api, std::make_shared<const RemoteDocuments>(std::move(documents))});
}

RemoteApiPtr RemoteApis::find(std::string_view group, std::string_view version) const {
  if (empty()) return nullptr;
  auto all = all_.lock();
  auto known = all->find(std::string(version).append(".").append(group));
  return known == all->end() ? nullptr : known->second;
}

std::vector<RemoteApiPtr> RemoteApis::all() const {
  std::vector<RemoteApiPtr> out;
  if (empty()) return out;
  for (auto all = all_.lock(); const auto& [name, state] : *all) out.push_back(state);
  return out;
}

api::RemoteKinds RemoteApis::kinds() const {
  api::RemoteKinds out;
  for (const auto& state : all()) {
    const Json& resources = state->documents->resources;
    if (resources.is_null() && is_metrics_group(state->api.group)) continue;
    bool keeps_something = false;
    for (const auto& resource : json::array_or_empty(json::find(resources, "resources"))) {
      const auto verbs = json::strings(json::find(resource, "verbs"));
      const std::string name = json::str(resource, "name");
      const auto allows = [&](const char* verb) { return std::ranges::count(verbs, verb) > 0; };
      const bool deletable = allows("deletecollection") || (allows("list") && allows("delete"));
      if (!json::boolean(resource, "namespaced") || name.find('/') != std::string::npos || !deletable) continue;
      keeps_something = true;
      if (state->api.available) out.deletable.push_back({state->api.group, state->api.version, name});
    }
    // An available server whose resources are not known, as after a restart or a truncated answer, may keep anything.
    if (resources.is_null() || (keeps_something && !state->api.available)) out.away.push_back(state->api.api_version());
  }
  return out;
}

void RemoteApis::record_outage(std::string_view name, std::string_view reason) {
  outages_.count(kApiServiceOutages, {name, reason});
}

void RemoteApis::write_metrics(Exposition& out) {
  for (const RemoteApiPtr& remote : all())
    for (const char* reason :
         {"ServiceNotFound", "ServicePortError", "EndpointsNotFound", "MissingEndpoints", "FailedDiscoveryCheck"})
      outages_.initialize(kApiServiceOutages, {remote->api.name(), reason});
  outages_.write(out);
}

bool leads_elsewhere(const api::ObjectPtr& before, const api::ObjectPtr& after) {
  auto was = read_remote(before), is = read_remote(after);
  if (was && is) was->available = is->available;
  return was != is;
}

std::vector<std::string> RemoteApis::behind(std::string_view ns, std::string_view service) const {
  std::vector<std::string> out;
  if (empty()) return out;
  for (auto all = all_.lock(); const auto& [name, state] : *all)
    if (state->api.ns == ns && state->api.service == service) out.push_back(name);
  return out;
}

}  // namespace skerry::apiserver
