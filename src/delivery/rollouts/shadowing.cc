#include "delivery/rollouts/shadowing.h"

#include <algorithm>

#include "control/controllers/object_util.h"
#include "delivery/rollouts/gateway_plugin.h"

namespace skerry::rollouts {
namespace {

// One hostname of a route on one listener, or a route's reference to a Service.
struct Attachment {
  std::string parent;
  std::string section;           // For a Service, it is empty if the reference includes all sections.
  int64_t port = 0;              // For a Service, it is zero if the reference includes all ports.
  std::string hostname{};        // It is empty if the route has no hostnames.
  std::string effective_host{};  // The narrower one of `hostname` and the listener's hostname.
};

std::string route_namespace(const Json& route) { return json::str(route, {"metadata", "namespace"}); }

std::string route_key(const Json& route) {
  return route_namespace(route) + "/" + json::str(route, {"metadata", "name"});
}

bool is_older_route(const Json& a, const Json& b) {
  const auto rank = [](const Json& route) {
    return std::pair(json::str(route, {"metadata", "creationTimestamp"}), route_key(route));
  };
  return rank(a) < rank(b);
}

bool includes_host(std::string_view wide, std::string_view host) {
  return wide.empty() || wide == host || (wide.starts_with("*.") && host.ends_with(wide.substr(1)));
}

bool listener_allows(const Json& listener, const Json& route, const Json& reference, const RouteParents& parents) {
  const std::string protocol = json::str(listener, "protocol"), ns = route_namespace(route);
  const Json &allowed = json::find(listener, "allowedRoutes"), &kinds = json::list_of(allowed, "kinds");
  const auto is_its_kind = [&](const Json& one) { return json::str(one, "kind") == json::str(route, "kind"); };
  if (kinds.empty() ? protocol != "HTTP" && protocol != "HTTPS" : std::ranges::none_of(kinds, is_its_kind))
    return false;
  const std::string from = json::str(allowed, {"namespaces", "from"}, "Same");
  if (from != "Selector") return from == "All" || (from == "Same" && json::str(reference, "namespace", ns) == ns);
  const auto labels = parents.namespace_labels.find(ns);
  return labels != parents.namespace_labels.end() &&
         controllers::selector_or_none(json::find(allowed, {"namespaces", "selector"})).matches_json(labels->second);
}

std::vector<Attachment> attachments_of(const Json& route, const Json& reference, const RouteParents& parents) {
  const std::string parent = parent_id(route, reference), section = json::str(reference, "sectionName");
  const int64_t port = json::integer(reference, "port");
  // For a Service, hostnames do not count, and routes of different namespaces apply to different clients.
  if (json::str(reference, "kind") == "Service") return {{parent + " for " + route_namespace(route), section, port}};
  const auto listeners = parents.listeners.find(parent);
  if (listeners == parents.listeners.end()) return {};

  std::vector<std::string> hostnames = json::strings(json::find(route, {"spec", "hostnames"}));
  if (hostnames.empty()) hostnames.emplace_back();
  std::vector<Attachment> attachments;
  for (const Json& listener : listeners->second) {
    const std::string name = json::str(listener, "name"), host = json::str(listener, "hostname");
    if ((!section.empty() && section != name) || (port != 0 && port != json::integer(listener, "port")) ||
        !listener_allows(listener, route, reference, parents))
      continue;
    for (const std::string& hostname : hostnames) {
      if (includes_host(host, hostname)) attachments.push_back({parent, name, 0, hostname, hostname});
      else if (includes_host(hostname, host)) attachments.push_back({parent, name, 0, hostname, host});
    }
  }
  return attachments;
}

// A more specific hostname wins regardless of age, so that of the older route must be at least as specific.
bool takes_all_requests(const Attachment& older, const Attachment& ours) {
  return older.parent == ours.parent && (older.section.empty() || older.section == ours.section) &&
         (older.port == 0 || older.port == ours.port) && includes_host(older.effective_host, ours.effective_host) &&
         includes_host(ours.hostname, older.hostname);
}

}  // namespace

std::string parent_id(const Json& route, const Json& reference) {
  return json::str(reference, "kind", "Gateway") + " " + json::str(reference, "namespace", route_namespace(route)) +
         "/" + json::str(reference, "name");
}

std::string shadowing_route(const Json& route, const std::vector<Json>& rivals, const RouteParents& parents) {
  std::vector<Attachment> remaining;
  for (const Json& reference : parents_of(route)) {
    const std::vector<Attachment> attachments = attachments_of(route, reference, parents);
    if (attachments.empty()) return "";
    remaining.insert(remaining.end(), attachments.begin(), attachments.end());
  }
  if (remaining.empty()) return "";
  for (const Json& rival : rivals) {
    if (!is_older_route(rival, route)) continue;
    for (const Json& reference : parents_of(rival)) {
      if (!is_accepted_by(rival, reference)) continue;
      for (const Attachment& older : attachments_of(rival, reference, parents)) {
        std::erase_if(remaining, [&](const Attachment& ours) { return takes_all_requests(older, ours); });
        if (remaining.empty()) return route_key(rival);
      }
    }
  }
  return "";
}

}  // namespace skerry::rollouts
