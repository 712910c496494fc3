// What a Rollout does next, as a pure function of what there is.
//
// A plan acts for the step that the status names, and moves the status on only when it sees that step's work done. So
// it may be carried out in part, or twice, and its status may be lost.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "control/controllers/deployment_plan.h"
#include "delivery/rollouts/spec.h"

namespace skerry::rollouts {

// A ReplicaSet of the Rollout.
struct Version : controllers::ReplicaSetFacts {
  std::string hash;
  std::string retired;    // since when its pods only wait for their end; empty: they do not
  int64_t stable_at = 0;  // the revision with which it was last the stable one; 0: never
};

struct Observed {
  std::string name;
  Json spec, status;                            // the spec has passed check_spec()
  std::vector<Version> versions;                // by revision: the last is that of the template
  std::map<std::string, std::string> selected;  // by Service, the hash; empty: it does not ask for one
  int64_t weight = 0;                           // of the canary Ingresses and the routes
  std::string unconfirmed;                      // why a route may not have that weight in effect; empty: all have
  bool is_pending = false;           // The only reason is that the latest change of a route has not taken effect yet.
  std::map<std::string, Json> runs;  // by name, the status of each of its AnalysisRuns
  std::string now;
  Age age;
  int64_t running_s = INT64_MAX;  // since the controller started. Nothing was measured before that.
};

struct WantedRun {
  std::string name, type;  // "Step", "Background", "PrePromotion", "PostPromotion"
  Json analysis;           // templates and args
};

struct Event {
  std::string type, reason, message;
};

struct Plan {
  // As in Observed, as they shall be.
  std::vector<Version> versions;
  std::map<std::string, std::string> selected;
  Route route;
  std::vector<WantedRun> runs;      // all others are to end
  bool awaits_measurement = false;  // The promotion waits only for a first result of the background run.
  Json status;
  std::vector<Event> events;  // to be told if the status is written
  int64_t again_s = 0;        // 0: when something changes

  void look_again(int64_t in_s) { again_s = again_s == 0 ? in_s : std::min(again_s, in_s); }
};

Plan plan(const Observed& observed);

}  // namespace skerry::rollouts
