// OriginalController: finds the Deployments of a project whose controller Skerry has built in, so that the two do not
// act on the same objects. Thread-safe.
#pragma once

#include <functional>
#include <map>
#include <string>

#include "kube/client/cache.h"
#include "kube/client/client.h"
#include "lib/base/guarded.h"

namespace skerry::controllers {

class OriginalController {
 public:
  // Only the image is common to a project's charts and plain manifests. `image` is its name without registry, path and
  // tag. Adds a handler to `deployments`, which calls `on_change` when an installation comes, changes or goes.
  OriginalController(client::Client& client, client::Cache& deployments, std::string image,
                     std::function<void()> on_change);

  // Whether it is installed with the right to patch this resource in this namespace. So a tenant's image of that name
  // turns nothing off for others.
  Result<bool> is_in_charge(const api::Gvr& gvr, const std::string& ns) const;

 private:
  using Account = std::pair<std::string, std::string>;  // namespace and name
  // Returns whether the set of installations has changed.
  bool note_deployment(const api::ObjectPtr& before, const api::ObjectPtr& after);
  bool runs_image(const Json& pod_spec) const;

  client::Client& client_;
  const std::string image_;
  mutable Guarded<std::map<std::string, Account>> accounts_;  // by the Deployment's key
};

}  // namespace skerry::controllers
