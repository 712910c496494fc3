// What is known of a site when something is rendered for it, or checked against it.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "kube/api/object.h"

namespace skerry::fleet {

// A site's API level, kinds, namespaces and policies (plan/facts.h). Alike at many sites: keep one for each digest.
struct SiteRules {
  static constexpr size_t kMaxBytes = 256 << 10, kLongestVersion = 64, kMostChartConfigs = 200;
  static Result<std::shared_ptr<const SiteRules>> parse(std::string text);

  std::string text{}, digest{};
  std::string kube_version{};
  std::vector<std::string> api_versions{};   // as in render::Cluster
  std::vector<std::string> chart_configs{};  // its HelmChartConfigs, as "namespace/name"
  std::string api_digest{};                  // of those three and the next
  bool takes_remotes = false;                // protocol/remotes.h
};

struct SiteProfile {
  std::string name{};
  api::Labels labels{};                            // they decide what it gets: never of its own choosing
  std::shared_ptr<const SiteRules> rules{};        // null: it has not told yet
  std::optional<api::Labels> undeclared_labels{};  // Those that do not come from Git, if any do.
  bool keeps_labels = false;                       // in a commit that does not declare it
};

inline bool takes_remotes(const SiteProfile& site) { return !site.rules || site.rules->takes_remotes; }

}  // namespace skerry::fleet
