// Availability: asks the servers behind APIServices whether they are there, writes what it finds into the condition
// Available, and keeps what they say of themselves for discovery and OpenAPI.
//
// Every half minute while all is well, after 0.2 to 30 s where it is not, and at once when the APIService, its Service
// or the pods behind it change. Each server of a cluster does so, as each has to reach them.
#pragma once

#include <map>
#include <string>

#include "control/apiserver/aggregation.h"
#include "kube/client/client.h"
#include "kube/client/controller.h"
#include "lib/base/backoff.h"
#include "lib/base/guarded.h"

namespace skerry::apiserver {

class Availability final : public client::Reconciler {
 public:
  Availability(const registry::Registry& registry, Aggregation& aggregation, client::Client& client, const Clock& clock)
      : registry_(registry), aggregation_(aggregation), client_(client), clock_(clock) {}

  // `name`: of an APIService. Waits for the other server, for some seconds.
  Result<client::Outcome> reconcile(const client::Key& name) override;

 private:
  // As the condition has it: "True", "Passed", "all checks passed".
  struct Finding {
    std::string status, reason, message;
  };
  Finding look(const api::RemoteApi& api) const;
  Finding ask(const api::RemoteApi& api) const;
  void read_documents(const api::RemoteApi& api, Json resources) const;
  Status tell(const api::ObjectPtr& api_service, const Finding& finding);

  const registry::Registry& registry_;
  Aggregation& aggregation_;
  client::Client& client_;
  const Clock& clock_;
  Guarded<std::map<std::string, Backoff>> failures_;
};

}  // namespace skerry::apiserver
