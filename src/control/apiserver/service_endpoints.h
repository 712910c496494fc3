// ServiceEndpoints: which pod answers for a Service, for all that the API server itself connects to: proxies, the
// servers behind APIServices, webhooks. It goes to pods directly, as cluster addresses mean nothing on a machine
// without a node. Thread-safe.
#pragma once

#include <cstdint>
#include <string>

#include "control/registry/registry.h"
#include "kube/tunnel/server_end.h"
#include "lib/base/random.h"
#include "lib/base/result.h"
#include "lib/http/detour.h"
#include "lib/json/json.h"

namespace skerry::apiserver {

struct Endpoint {
  std::string host{};  // an address; of an ExternalName a name
  uint16_t port = 0;
  http::FindDetour detour{};
};

class ServiceEndpoints {
 public:
  ServiceEndpoints(const registry::Registry& registry, const tunnel::ServerEnd& tunnels, Random& random)
      : registry_(registry), tunnels_(tunnels), random_(random) {}

  // One of the ready pods behind a port of the Service, which is known by name or number; empty: its only one, or the
  // first. NotFound without the Service; ServiceUnavailable where it has no such port or no such pod.
  Result<Endpoint> choose(const std::string& ns, const std::string& service, const std::string& port) const;
  // The same for a Service that an administrator has named, in a webhook or an APIService: that may also be an
  // ExternalName. Not for proxies, by which anybody with a Service would reach whatever this machine does.
  Result<Endpoint> follow(const std::string& ns, const std::string& service, int64_t port) const;
  // Whether a pod can have that address (proxy_rules.h).
  Status check_address(const Json& pod, const std::string& address) const;

 private:
  // Of the pod that has this address; empty if it is none's.
  std::string node_behind(const std::string& ns, const Json& endpoint, const std::string& address) const;

  const registry::Registry& registry_;
  const tunnel::ServerEnd& tunnels_;
  Random& random_;
};

// `services "web" not found`, with details.
Error object_not_found(const std::string& resource, const std::string& name);

}  // namespace skerry::apiserver
