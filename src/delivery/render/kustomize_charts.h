// KustomizeCharts: renders the `helmCharts` of one kustomize build, as `helm template` does: every release is a first
// installation, and `lookup` finds nothing.
#pragma once

#include <map>

#include "delivery/helm/chart.h"
#include "delivery/kustomize/chart_renderer.h"
#include "delivery/render/render.h"
#include "lib/tree/tree.h"

namespace skerry::render {

class KustomizeCharts final : public kustomize::ChartRenderer {
 public:
  // Loads a chart that is in a directory of the build's FileSource.
  using LoadChart = std::function<Result<helm::Chart>(const kustomize::ChartLocation&)>;

  // `cluster` provides the versions, the seed, the time and the charts of repositories. It outlives this.
  KustomizeCharts(LoadChart load_local, const Cluster& cluster)
      : load_local_(std::move(load_local)), cluster_(cluster) {}

  Result<std::string> read_remote(const kustomize::ChartLocation& chart, const std::string& path) override;
  Result<bool> has_remote(const kustomize::ChartLocation& chart, const std::string& path) override;
  Result<std::vector<std::string>> render(const kustomize::ChartRequest& request) override;

  bool has_rendered() const { return has_rendered_; }
  bool is_repeatable() const { return is_repeatable_; }  // false: a chart has used random numbers or the time
  const std::vector<std::string>& warnings() const { return warnings_; }

 private:
  Result<tree::Tree> fetch(const kustomize::ChartLocation& chart);
  Result<helm::Chart> load(const kustomize::ChartLocation& chart);
  std::string seed_for(const kustomize::ChartRequest& request, const helm::Release& release);
  Result<std::vector<std::string>> render_documents(const kustomize::ChartRequest& request);

  LoadChart load_local_;
  const Cluster& cluster_;
  std::map<std::string, tree::Tree> fetched_;  // so that a range gives one version throughout a build
  std::map<std::string, int> uses_;            // how often each release has been rendered
  std::vector<std::string> warnings_;
  bool has_rendered_ = false, is_repeatable_ = true;
};

}  // namespace skerry::render
