// `helmCharts` and the plugin HelmChartInflationGenerator: finds a chart and its values, and has it rendered.
#pragma once

#include "delivery/kustomize/kustomization.h"
#include "delivery/kustomize/kustomize.h"
#include "delivery/kustomize/resource.h"

namespace skerry::kustomize {

// Appends the entries of the deprecated `helmChartInflationGenerator` to `helmCharts`.
void convert_legacy_charts(Json& fields);

// One configuration for each entry of `helmCharts`, with `helmGlobals`. `ns` is for those that name no namespace.
std::vector<Json> chart_configurations(const Kustomization& kustomization, const std::string& ns);

// Checks a configuration. Fails unless the options have a ChartRenderer.
Status check_chart_configuration(const Json& configuration, const Options& options);

// `configuration` has passed check_chart_configuration().
Result<ResMap> inflate_chart(const Json& configuration, const std::string& name_affixes, const Loader& loader,
                             const Options& options);

}  // namespace skerry::kustomize
