#include "net/ingress/endpoint_tracker.h"

#include "kube/api/endpoint_slice.h"
#include "kube/client/tenant_calls.h"
#include "net/ingress/setup_builder.h"

namespace skerry::ingress {

bool EndpointTracker::note_slice(const api::ObjectPtr& before, const api::ObjectPtr& after) {
  auto backends = backends_.lock();
  bool noted = false;
  for (const bool is_present : {false, true}) {
    const api::ObjectPtr& slice = is_present ? after : before;
    const auto service = slice ? backends->slices.find(api::service_of_slice(*slice)) : backends->slices.end();
    if (service == backends->slices.end()) continue;
    if (is_present) service->second.insert(slice->key());
    else service->second.erase(slice->key());
    backends->changed.insert(service->first);
    noted = true;
  }
  return noted;
}

EndpointTracker::Objects EndpointTracker::read(const std::string& service) const {
  const api::ObjectPtr object = services_.get(service);
  Objects objects{object ? object->json() : Json(), {}};
  const std::set<std::string> keys = backends_.lock()->slices.at(service);
  for (const std::string& key : keys)
    if (const api::ObjectPtr slice = slices_.get(key); slice && api::service_of_slice(*slice) == service)
      objects.slices.push_back(slice->json());
  return objects;
}

Result<std::vector<Endpoint>> EndpointTracker::resolve(const Target& target, const Objects& objects,
                                                       const ResolveExternal& resolve_external) {
  auto found = target.external_host.empty() ? endpoints_of(objects.service, objects.slices, target.port, target.udp)
                                            : resolve_external(target);
  if (!found) found.error().message = "Service " + target.service + " " + found.error().message;
  // For every other kind than kAuthUrl, only skerry.io/calls-from invites.
  const auto kind = target.guest_for_auth ? client::CallKind::kAuthUrl : client::CallKind::kAnalysis;
  if (found && !target.guest.empty()) TRY(check_invitation(objects.service, target.guest, kind));
  return found;
}

EndpointTracker::All EndpointTracker::resolve_all(const std::vector<Target>& targets,
                                                  const ResolveExternal& resolve_external) {
  targets_ = &targets;
  targets_of_.clear();
  for (TargetId id = 0; id < targets.size(); id++) targets_of_[targets[id].service].push_back(id);
  {
    // Under the lock, so that a slice that changes meanwhile is noted afterwards.
    auto backends = backends_.lock();
    *backends = {};
    for (const auto& entry : targets_of_) backends->slices[entry.first];
    for (const api::ObjectPtr& slice : slices_.all())
      if (const auto service = backends->slices.find(api::service_of_slice(*slice)); service != backends->slices.end())
        service->second.insert(slice->key());
  }
  All all;
  for (const auto& [service, ids] : targets_of_) {
    const Objects objects = read(service);
    for (const TargetId id : ids) {
      const auto found = resolve(targets[id], objects, resolve_external);
      if (!found) all.errors[id] = found.error().message;
      all.endpoints[endpoints_key(targets[id])] = found ? endpoints_to_json(*found) : Json::array();
    }
  }
  return all;
}

Json EndpointTracker::take_changes() {
  Json endpoints = Json::object();
  const std::set<std::string> changed = std::exchange(backends_.lock()->changed, {});
  for (const std::string& service : changed) {
    const Objects objects = read(service);
    for (const TargetId id : targets_of_.at(service)) {
      const Target& target = targets_->at(id);
      if (!target.external_host.empty()) continue;
      const auto found = resolve(target, objects, nullptr);
      endpoints[endpoints_key(target)] = found ? endpoints_to_json(*found) : Json::array();
    }
  }
  return endpoints;
}

}  // namespace skerry::ingress
