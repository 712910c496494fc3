// What k3s' HelmChart means in Skerry's own kinds. Pure.
#pragma once

#include <map>
#include <string>

#include "lib/json/json.h"

namespace skerry::gitops {

// The specs of a Source and an Application, and the content of a Secret if they need one; all three have `name`.
struct ChartTranslation {
  std::string name{};
  Json source{}, application{};
  std::map<std::string, std::string> secret{};  // where the Source has a secretRef, the credentials are to be added
  std::string static_file{};                    // the chart is this file below server/static
};

// `config`: its HelmChartConfig, or null. Invalid for what cannot be understood.
Result<ChartTranslation> translate_chart(const Json& chart, const Json& config);

// An annotation of a HelmChart whose release k3s has installed. As long as it has the value of chart_digest(), the
// release is left as it is, because rendering it again could change its version and its generated passwords.
inline constexpr char kInstalledByK3s[] = "skerry.io/installed-by-k3s";
std::string chart_digest(const Json& chart, const Json& config);

// status.conditions of a HelmChart, from its Application or from why that could not be written.
Json chart_conditions(const Result<Json>& application);

}  // namespace skerry::gitops
