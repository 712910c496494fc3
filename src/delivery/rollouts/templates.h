// From AnalysisTemplates and arguments to an AnalysisRun. Pure; all errors of its own are Invalid.
#pragma once

#include <map>

#include "delivery/rollouts/kinds.h"

namespace skerry::rollouts {

using FindTemplate = std::function<Result<Json>(const std::string& name, bool of_cluster)>;
// The run that `analysis` of a Rollout asks for, without a name. `must_end`: the Rollout waits for it.
Result<Json> make_run(const Json& rollout, const Json& analysis, bool must_end, const std::string& latest_hash,
                      const FindTemplate& find);

// `value` with each {{args.NAME}} in its texts replaced. What is put in is not looked at again.
using Arguments = std::map<std::string, std::string>;
Result<Json> with_arguments(Json value, const Arguments& arguments);

}  // namespace skerry::rollouts
