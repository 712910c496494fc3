// PlanDesk: answers POST /v1-skerry/hub/plan on the hub that leads. RBAC grants it as a non-resource URL.
#pragma once

#include <atomic>
#include <memory>

#include "delivery/fleet/hub/hub.h"
#include "kube/client/api_route.h"
#include "lib/base/guarded.h"

namespace skerry::fleet {

inline constexpr char kPlanPath[] = "/v1-skerry/hub/plan";

class PlanDesk {
 public:
  // The same hub, which is asked from its start to its stop. The desk outlives it.
  std::unique_ptr<client::AddOn> attend(std::unique_ptr<Hub> hub, gitops::Sources& sources, client::Client& client);

  // {revision, selector, sites} gives the report. One at a time; any thread.
  Status serve(const client::RouteCall& call);

 private:
  class Attended;
  Result<Json> answer(const Json& question);

  client::AddOnSlot<client::Client> client_{"the hub"};
  Guarded<Attended*> attended_;
  std::atomic<int> asking_{0};
};

}  // namespace skerry::fleet
