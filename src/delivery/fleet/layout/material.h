// Material: what is at one path of a commit, read once for all the sites that use it.
#pragma once

#include "delivery/fleet/layout/layout.h"
#include "delivery/fleet/layout/site_variables.h"
#include "delivery/render/objects.h"
#include "delivery/render/original.h"

namespace skerry::fleet {

struct Material {
  // Manifests, a kustomization or a chart; or a file of a chart's values.
  static std::shared_ptr<Material> of_application(const tree::Tree& commit, const render::Recipe& recipe,
                                                  const LayoutTools& tools);
  static std::shared_ptr<Material> of_values(const tree::Tree& commit, const std::string& path);

  // Not for a chart.
  Result<std::vector<RenderedObjectPtr>> objects_with(const Json& variables, const std::string& target_namespace) const;

  Status status{};
  std::set<std::string> paths{};  // that were read
  std::string digest{};           // of those and the status
  bool has_encrypted = false;
  VariableNames variables{};

  std::set<std::string> left_out{};  // as in Assignment
  UsedRemotes remotes{};
  bool refers = false;     // as in Assignment
  bool repeatable = true;  // as in render::Rendered
  bool chart = false;
  bool asks_for_history = false;  // the chart: whether it is installed or upgraded, which only a site knows
  Json values{};
  std::vector<RenderedObjectPtr> objects{};  // finished if they are `common`, else as they were read
  render::Placement placement{};
  std::vector<std::string> warnings{};
};

}  // namespace skerry::fleet
