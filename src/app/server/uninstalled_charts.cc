#include "app/server/uninstalled_charts.h"

#include "delivery/gitops/applications/names.h"
#include "lib/base/strings.h"

namespace skerry::app {

UninstalledCharts::UninstalledCharts(client::Client& client, Executor& executor, std::function<void()> wake)
    : client_(client), executor_(executor), wake_(std::move(wake)) {}

Result<UninstalledCharts::LeftOver> UninstalledCharts::is_left_over(const api::Object& crd) {
  constexpr seconds kGracePeriod{3};
  // Only where it is safe to take over: a built-in GitOps controller would start to apply and prune.
  const std::string label = "app.kubernetes.io/part-of";
  const api::Meta& meta = crd.meta();
  const std::string* part_of = api::find_label(meta.labels, label);
  const std::string product = part_of != nullptr ? *part_of : "";
  // The deletion of KEDA's CRD waits for finalizers that only a controller removes.
  if (product != "keda-operator" && (product != "argo-rollouts" || meta.deleting)) return LeftOver::kNo;

  const Json object = crd.json();
  const std::string application = gitops::annotation_in(object, gitops::kApplicationMark),
                    release = gitops::annotation_in(object, "meta.helm.sh/release-name");
  if (application.empty() && release.empty()) return LeftOver::kNo;
  bool in_use = TRY(exists({"apps", "v1", "deployments"}, {"", label + "=" + product, ""}));
  if (!in_use && !application.empty()) {
    const auto [ns, name] = api::split_key(application);
    in_use = TRY(exists(gitops::applications_gvr(), {ns, "", "metadata.name=" + name}));
  }
  if (!in_use && !release.empty())
    in_use = TRY(exists(api::kSecrets, {gitops::annotation_in(object, "meta.helm.sh/release-namespace"),
                                        "owner=helm,status notin (uninstalled,superseded),name=" + release, ""}));
  if (in_use) {
    unused_since_.erase(meta.name);
    return LeftOver::kNo;
  }
  const MonoTime now = executor_.clock().mono();
  if (now - unused_since_.try_emplace(meta.name, now).first->second < kGracePeriod) return LeftOver::kSoon;
  unused_since_.erase(meta.name);
  return LeftOver::kYes;
}

Result<bool> UninstalledCharts::exists(const api::Gvr& gvr, const client::CacheOptions& which) {
  Watched& watched = watches_[join({gvr.group_resource(), which.ns, which.label_selector, which.field_selector}, " ")];
  watched.needed = true;
  if (!watched.cache) {
    watched.cache = std::make_unique<client::Cache>(client_, executor_, gvr, which);
    watched.cache->add_handler([this](const api::ObjectPtr&, const api::ObjectPtr& after) {
      if (!after) wake_();
    });
    watched.cache->on_listed(wake_);
    watched.cache->start();
  }
  api::Options options;
  options.label_selector = which.label_selector;
  options.field_selector = which.field_selector;
  return !TRY(client_.list(gvr, which.ns, std::move(options))).items.empty();
}

void UninstalledCharts::settle() {
  for (auto it = watches_.begin(); it != watches_.end();)
    it = std::exchange(it->second.needed, false) ? std::next(it) : watches_.erase(it);
}

}  // namespace skerry::app
