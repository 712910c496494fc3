#include "delivery/rollouts/kinds.h"

#include <algorithm>

#include "lib/base/duration.h"
#include "lib/base/strings.h"

namespace skerry::rollouts {

const api::Gvr kRollouts{"argoproj.io", "v1alpha1", "rollouts"};
const api::Gvr kAnalysisRuns{"argoproj.io", "v1alpha1", "analysisruns"};
const api::Gvr kAnalysisTemplates{"argoproj.io", "v1alpha1", "analysistemplates"};
const api::Gvr kClusterAnalysisTemplates{"argoproj.io", "v1alpha1", "clusteranalysistemplates"};

Error invalid(std::string message) { return {Reason::kInvalid, std::move(message)}; }

Status only_fields(const Json& object, const std::string& path, std::string_view known) {
  const auto names = split(known, ' ');
  for (auto& [name, value] : json::object_or_empty(object).items())
    if (!value.is_null() && std::ranges::count(names, name) == 0)
      return invalid(path + "." + name +
                     " is not supported by Skerry; the supported fields are: " + std::string(known));
  return {};
}

Result<int64_t> seconds_of(const Json& duration) {
  const std::string text = duration.is_string() ? duration.get<std::string>() : json::dump(duration);
  const auto parsed = parse_duration(parse_int(text) ? text + "s" : text);
  if (!parsed || parsed->count() < 0 || *parsed > std::chrono::hours(24 * 365))
    return invalid(in_quotes(text) + " is not a duration of up to a year, such as 30s, 10m or 1h");
  return std::chrono::ceil<std::chrono::seconds>(*parsed).count();
}

}  // namespace skerry::rollouts
