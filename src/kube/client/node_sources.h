// NodeSources: what the services of a node (ingress, policies, DNS) read of the API. It is the agent's mirror, so all
// of it is there without a server.
//
// A cluster pays for no watch of what it does not use. That it uses something, the server says by a charter: a headless
// Service in kube-system, as nodes follow Services anyway. Its annotations hold what the server has decided for all
// nodes.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "kube/api/gvr.h"
#include "kube/client/cache.h"

namespace skerry::client {

// One object, by name.
struct Reference {
  api::Gvr gvr;
  std::string ns, name;
  auto operator<=>(const Reference&) const = default;
};

class NodeSources {
 public:
  virtual ~NodeSources() = default;

  // Pods (of this node), Nodes, Services, EndpointSlices, and what was added. Sources live as long as this.
  virtual ObjectSource& source(const api::Gvr& gvr) = 0;
  // One more collection, watched from when the Service kube-system/`charter` is there until the node restarts. Before
  // the node starts, once for each resource.
  virtual ObjectSource& add_source(const api::Gvr& gvr, const std::string& charter, CacheOptions options) = 0;
  // The server has answered for this collection since we started: what is missing is gone, not just unknown.
  virtual bool fresh(const api::Gvr& gvr) const = 0;

  // Single objects that `who` needs, in place of those it needed before. `changed` is called when one of them has
  // changed or is known to be missing, and must only note that. What is on disk stays until the server has listed the
  // node's pods: who says this from a source's handler loses nothing over a restart. Any thread.
  virtual void keep(const std::string& who, std::set<Reference> references, std::function<void()> changed) = 0;
  // Found: the object. Not found: NotFound ('configmaps "x" not found') when the server said so, ServiceUnavailable
  // when it is not known yet.
  virtual Result<api::ObjectPtr> lookup(const Reference& reference) const = 0;
};

}  // namespace skerry::client
