// PlanDesk: answers POST /v1-skerry/hub/plan, which the API server has authorised, while a hub is at work.
#pragma once

#include <atomic>
#include <memory>

#include "delivery/fleet/hub/hub.h"
#include "lib/base/guarded.h"

namespace skerry::fleet {

inline constexpr char kPlanPath[] = "/v1-skerry/hub/plan";

class PlanDesk {
 public:
  // The same hub, which is asked from its start to its stop. The desk outlives it.
  std::unique_ptr<client::AddOn> attend(std::unique_ptr<Hub> hub, gitops::Sources& sources);

  // {revision, selector, sites} gives the report. One at a time; any thread.
  Result<Json> answer(const Json& question);

 private:
  class Attended;
  Guarded<Attended*> attended_;
  std::atomic<int> asking_{0};
};

}  // namespace skerry::fleet
