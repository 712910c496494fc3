// Steps of a build: generators and transformers, from a kustomization's fields or from files with apiVersion "builtin".
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "delivery/kustomize/config.h"
#include "delivery/kustomize/kustomization.h"
#include "delivery/kustomize/loader.h"
#include "delivery/kustomize/merge.h"
#include "delivery/kustomize/origin.h"
#include "delivery/kustomize/resource.h"

namespace skerry::kustomize {

struct Step {
  std::string kind;  // "PatchTransformer"
  std::function<Status(ResMap&)> run;
  std::optional<Origin> origin;
};

// The transformers of a kustomization's own fields, in kustomize's order. All patches are read here. `context` is
// looked at when a step runs; it and the loader outlive the steps.
Result<std::vector<Step>> field_transformers(const Kustomization& k, const Loader& loader,
                                             const TransformerConfig& config, const MergeContext& context);

// What a file of `transformers:` (or `validators:`) configures. Programs and containers are errors.
Result<Step> plugin_transformer(const Resource& plugin, const Loader& loader, const MergeContext& context);
// What a file of `generators:` makes.
Result<ResMap> run_plugin_generator(const Resource& plugin, const Loader& loader);

Status apply_sort_options(ResMap& resources, const Json& options);

}  // namespace skerry::kustomize
