// The fleet's file, read and checked (docs/gitops/fleet-file.md).
#pragma once

#include <string>
#include <vector>

#include "delivery/fleet/layout/declarations.h"
#include "delivery/fleet/waves/policy.h"
#include "lib/tree/tree.h"

namespace skerry::fleet {

struct FleetFile {
  struct Group {
    api::LabelSelector sites{};
    Json values{};
  };
  struct Application {
    std::string name{};
    api::LabelSelector sites{};
    bool renders_at_site = false;
    std::vector<std::string> depends_on{};
    Json spec{};              // of the kind Application, with ${variables}
    bool is_cluster = false;  // an entry of `clusters`
  };

  // Invalid, with every mistake and its place. `name`: of the file, for those.
  static Result<FleetFile> parse(const std::string& name, std::string_view text);

  Json values{};
  std::vector<Group> groups{};
  Json sites{};                             // {NAME: {values}}
  std::string site_values{};                // a folder of NAME.yaml; "": none
  std::vector<Application> applications{};  // by name; of several with one name a site gets the first that is for it
  RolloutPolicy rollout{};
  std::string machines_file{};  // "": none
  Declarations declarations{};  // without those of that file
};

// `files` without the fleet file that `commit` has at `path`, if it has one, and without its siteValues and
// machinesFile.
Result<tree::Tree> without_site_values(const tree::Tree& files, const tree::Tree& commit, const std::string& path);

}  // namespace skerry::fleet
