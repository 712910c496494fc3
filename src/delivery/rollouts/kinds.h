// The names of Argo Rollouts' API, and what both controllers ask of its objects.
#pragma once

#include <functional>
#include <string>

#include "kube/api/gvr.h"
#include "lib/json/json.h"

namespace skerry::rollouts {

extern const api::Gvr kRollouts, kAnalysisRuns, kAnalysisTemplates, kClusterAnalysisTemplates;

inline constexpr char kApiVersion[] = "argoproj.io/v1alpha1";
inline constexpr char kHashLabel[] = "rollouts-pod-template-hash";
inline constexpr char kRevision[] = "rollout.argoproj.io/revision";

// Seconds since a time stamp, by the steady clock (control/controllers/ages.h). `what` tells an object's stamps apart.
using Age = std::function<int64_t(const std::string& what, const std::string& stamp)>;

// Of a run, a metric or a measurement.
inline bool is_finished(std::string_view phase) { return !phase.empty() && phase != "Pending" && phase != "Running"; }

// What somebody has to mend: trying again does not help.
Error invalid(std::string message);
// Invalid for a member of `object`, which stands at `path`, that is not among the words of `known`.
Status only_fields(const Json& object, const std::string& path, std::string_view known);
// 30, "30" and "30s" are the same.
Result<int64_t> seconds_of(const Json& duration);

}  // namespace skerry::rollouts
