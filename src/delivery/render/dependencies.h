// The dependencies of a chart that are not in its charts/ directory, as `helm dependency build` would get them.
#pragma once

#include "delivery/render/original.h"

namespace skerry::render {

// `chart_path`: of the chart that declares it. A file:// dependency comes from the same tree.
Result<tree::Tree> read_dependency(Reading& reading, const std::string& chart_path, const helm::Dependency& dependency);

}  // namespace skerry::render
