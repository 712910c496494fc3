// Renders the root Application, kube-system/gitops, of a Flux repository.
//
// The Kustomization that describes this build is one of the build's own objects. Its settings are therefore read from
// the commit, not from the cluster, so that the first sync, a later one and a rollback give the same objects.
// Only the fields that somebody has added to the live object come from the cluster, through the recipe.
#pragma once

#include "delivery/render/render.h"

namespace skerry::render {

// The namespace and the name of the source and the Kustomization that `flux bootstrap` creates.
inline constexpr char kFluxSystem[] = "flux-system";

// Returns whether `object` is the Flux Kustomization that applies the cluster's directory `path`.
bool is_flux_root_kustomization(const Json& object, const std::string& path);
bool is_flux_root_source(const Json& object);
// The Flux Operator's request to install the controllers.
bool is_flux_instance(const Json& object);
// Returns the kind by which a Flux object refers to the source flux-system, or an empty string.
std::string flux_root_source_kind(const Json& object);
// Returns whether building these objects as Flux does would lose some, because Flux does not read their files.
bool needs_own_format(const Rendered& rendered);

bool is_root_recipe(const Recipe& recipe);
// Returns the result of `render_plainly` unless the directory is one of Flux. The ConfigMaps and Secrets that the root
// Kustomization names are read by Cluster::lookup. With Cluster::keep_encrypted they may be missing.
Result<Rendered> render_root(const tree::Tree& files, const Recipe& recipe, const Cluster& cluster,
                             const std::function<Result<Rendered>()>& render_plainly);

}  // namespace skerry::render
