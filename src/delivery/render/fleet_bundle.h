// The bundles of a Rancher Fleet repository, and what their fleet.yaml says for one cluster. Pure.
#pragma once

#include "delivery/render/original.h"

namespace skerry::render {

// Whether there is a fleet.yaml of Rancher's in or below the directory. That of a Skerry hub has `applications`.
Result<bool> has_fleet_bundles(const tree::Tree& files, const std::string& directory);

// The directories with a fleet.yaml. Also `directory` itself, if it has YAML files that belong to none of them.
Result<std::vector<std::string>> fleet_bundle_directories(const tree::Tree& files, const std::string& directory);

struct FleetBundle {
  std::string directory{}, file{};  // no file: it has no fleet.yaml
  // The fleet.yaml with the matching customization over it. helm.values includes those of helm.valuesFiles.
  Json options{};
  bool deployed = true;                  // to this cluster
  std::set<std::string> values_files{};  // of all customizations
  std::vector<std::string> notes{};

  // `cluster`: {clusterName, clusterLabels, clusterAnnotations, clusterGroups, templateValues}, all optional.
  static Result<FleetBundle> read(Reading& reading, const std::string& directory, const Json& cluster);

  std::string default_namespace() const;
  // spec.chart of a Source. Null if the bundle has no chart, or has it in the repository.
  Json remote_chart(const tree::Tree& files) const;
};

}  // namespace skerry::render
