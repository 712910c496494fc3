// PlanDesk: answers POST /v1-skerry/hub/plan on the hub that leads. RBAC grants it as a non-resource URL.
#pragma once

#include <atomic>
#include <functional>
#include <memory>

#include "delivery/fleet/hub/hub.h"
#include "kube/client/api_route.h"
#include "lib/base/guarded.h"

namespace skerry::fleet {

inline constexpr char kPlanPath[] = "/v1-skerry/hub/plan";

class PlanDesk {
 public:
  // Says why a machine would refuse these settings.
  using CheckSettings = std::function<Status(const Json& settings)>;

  explicit PlanDesk(CheckSettings check_settings) : check_settings_(std::move(check_settings)) {}

  // The same hub, which is asked from its start to its stop. The desk outlives it.
  std::unique_ptr<client::AddOn> attend(std::unique_ptr<Hub> hub, gitops::Sources& sources, client::Client& client);

  // {revision, selector, sites} gives the report. One at a time; any thread.
  Status serve(const client::RouteCall& call);

 private:
  class Attended;
  Result<Json> answer(const Json& question);

  const CheckSettings check_settings_;
  client::AddOnSlot<client::Client> client_{"the hub"};
  Guarded<Attended*> attended_;
  std::atomic<int> asking_{0};
};

}  // namespace skerry::fleet
