// Profile: how the pods of one schedulerName are placed. Read from a KubeSchedulerConfiguration
// (docs/workloads/scheduling.md).
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "lib/base/result.h"
#include "lib/json/json.h"

namespace skerry::scheduler {

// As it is constructed, it is Kubernetes' default.
struct Profile {
  using Weights = std::map<std::string, int64_t, std::less<>>;
  struct Point {
    double used, score;  // both 0 to 100
  };

  std::string name = "default-scheduler";
  std::set<std::string, std::less<>> filters_off;  // names of plugins and extensions
  Weights weights;                                 // of scores, where they are not the usual ones; 0: off
  bool preempts = true;
  int64_t percentage_to_score = 0;  // 0: the fewer, the more nodes there are

  std::vector<Point> shape = {{0, 100}, {100, 0}};  // what a node is worth by how full it is
  Weights scored_resources = {{"cpu", 1}, {"memory", 1}}, balanced_resources = scored_resources;
  std::vector<std::string> ignored_resources, ignored_groups;
  Json added_affinity;
  Json default_spread;  // null: over nodes and zones, without insisting
  int64_t hard_affinity_weight = 1;
  bool ignores_preferences_of_others = false;
};

// At least one. BadRequest names the field that is wrong or not supported.
Result<std::vector<Profile>> parse_profiles(const Json& configuration);

}  // namespace skerry::scheduler
