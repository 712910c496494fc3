#include "delivery/fleet/layout/site_profile.h"

#include "lib/base/strings.h"
#include "lib/tree/tree.h"

namespace skerry::fleet {

Result<std::shared_ptr<const SiteRules>> SiteRules::parse(std::string text) {
  if (text.size() > kMaxBytes) return Error(Reason::kRequestEntityTooLarge, "a site's rules are larger than 256 KiB");
  const Json told = TRY(json::parse_json(text));
  SiteRules rules{.digest = tree::digest_of(text), .kube_version = json::str(told, "version")};
  if (rules.kube_version.size() > kLongestVersion)
    return Error(Reason::kRequestEntityTooLarge, "a site's version is too long");
  const Json& kinds = json::object_or_empty(json::find(told, "customKinds"));
  for (auto it = kinds.begin(); it != kinds.end(); ++it) {
    if (it.key().size() > 320 || rules.api_versions.size() + it->size() > 2000)
      return Error(Reason::kRequestEntityTooLarge, "a site's rules name too many kinds");
    rules.api_versions.push_back(it.key());
    for (const std::string& kind : json::strings(*it)) rules.api_versions.push_back(it.key() + "/" + kind);
  }
  rules.takes_remotes = json::boolean(told, "remotes");
  rules.chart_configs = json::strings(json::find(told, "chartConfigs"));
  if (rules.chart_configs.size() > kMostChartConfigs)
    return Error(Reason::kRequestEntityTooLarge, "a site's rules name too many HelmChartConfigs");
  rules.api_digest = tree::digest_of(json::dump(kinds) + rules.kube_version + (rules.takes_remotes ? "+" : "") +
                                     join(rules.chart_configs, " "));
  rules.text = std::move(text);
  return std::make_shared<const SiteRules>(std::move(rules));
}

}  // namespace skerry::fleet
