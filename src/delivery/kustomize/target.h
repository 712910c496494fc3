// Target: one folder with a kustomization, and all that its resources and components are made of.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "delivery/kustomize/builtins.h"
#include "delivery/kustomize/kustomize.h"
#include "delivery/kustomize/merge.h"
#include "delivery/kustomize/vars.h"

namespace skerry::kustomize {

// What a whole build shares.
struct Build {
  const Options* options = nullptr;
  std::vector<std::string> warnings;
  std::function<void(const std::string&)> on_warning;  // may be empty
  void warn(const std::string& text) {
    warnings.push_back(text);
    if (on_warning) on_warning(text);
  }

  std::vector<std::string> metadata;     // the outermost kustomization's buildMetadata
  std::optional<Json> openapi_document;  // given by a kustomization's `openapi.path`
  bool has_schema = false;               // a kustomization has chosen one: the first wins
  size_t targets = 0;                    // opened so far
  size_t resources = 0;                  // read and generated, for the bound
  size_t charts = 0;                     // rendered, for the bound

  // A patch may have many targets.
  MergeContext merging{.keeps_quotes = true, .warn = [this](const std::string& text) {
                         if (std::ranges::count(warnings, text) == 0) warn(text);
                       }};
};

// What gathers on the way up: resources, where their fields are, vars.
struct Accumulator {
  ResMap resources;
  TransformerConfig config;
  std::vector<Var> vars;
};

class Target {
 public:
  // Reads and checks the kustomization in the loader's folder. `build` outlives this.
  static Result<Target> open(Build& build, const Loader& loader, const std::optional<Origin>& origin);

  const Kustomization& kustomization() const { return kustomization_; }
  // Resources with all their fields set, but with names that refer to each other still as they were written. A
  // component works on what its user has gathered: `into`.
  Result<Accumulator> accumulate(Accumulator into = {});

 private:
  Target(Build& build, const Loader& loader, Kustomization k, std::optional<Origin> origin)
      : build_(&build), loader_(loader), kustomization_(std::move(k)), origin_(std::move(origin)) {}

  Status add_resources(Accumulator& into, const Json& paths);
  Status add_file(Accumulator& into, const std::string& path);
  Status add_folder(Accumulator& into, const Loader& loader, const std::string& path, bool component);
  Status add_components(Accumulator& into);
  Status add_config(Accumulator& into);
  Status run_generators(Accumulator& into);
  Result<ResMap> run_chart(const Json& configuration);
  Result<ResMap> run_generator_plugin(const Resource& plugin);
  Status run_transformers(Accumulator& into);
  Status run_validators(Accumulator& into);
  // The resources that configure plugins: written in place or in files.
  Result<ResMap> plugins(const Json& entries);
  std::optional<Origin> made_by(const std::string& kind) const;
  Status count(size_t more);
  // The `namespace` of this kustomization, or else of the nearest one that includes it.
  std::string chart_namespace() const;
  // The namePrefix and nameSuffix of this kustomization and of those that include it.
  std::string name_affixes() const;

  Build* build_;
  Loader loader_;
  Kustomization kustomization_;
  std::optional<Origin> origin_;  // of this folder; only if buildMetadata asks for it
  std::string outer_namespace_;   // chart_namespace() of the target that includes this one
  std::string outer_affixes_;     // name_affixes() of that target
};

}  // namespace skerry::kustomize
