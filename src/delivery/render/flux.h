// Rendering as Flux's kustomize-controller and helm-controller do it. gitops/flux writes the options, Recipe::flux:
//
//   both          sources, copy (flux_artifact.h); labels, annotations: for every object
//   Kustomization kustomize: what is added to the kustomization; ignoreMissingComponents; substitute: {name: text};
//                 keepsNamePrefix; cluster: it is the root Application (flux_root.h)
//   HelmRelease   postRenderers: [{patches, images}]; valuesFiles, ignoreMissingValuesFiles; skipCRDs; skipHooks
#pragma once

#include "delivery/render/original.h"

namespace skerry::render {

// The recipe has Flux's options, or its path leads to a directory that `flux bootstrap` has made.
bool is_for_flux(const tree::Tree& files, const Recipe& recipe);
Result<Rendered> render_for_flux(const tree::Tree& files, const Recipe& recipe, const Cluster& cluster);

inline constexpr std::string_view kFluxSyncFile = "flux-system/gotk-sync.yaml";
// Returns the cluster's directory, given that directory, its flux-system directory or the top of the repository.
Result<std::string> flux_cluster_directory(const tree::Tree& files, const std::string& path);

// The two steps of a Kustomization: kustomize, and then variables, labels and annotations.
Result<Rendered> build_for_flux(Reading& reading, const std::string& path, const Json& options, const Cluster& cluster);
Status post_build_for_flux(Rendered& out, const Json& options);
Result<Json> substitute_flux_variables(Json object, const Json& variables);

}  // namespace skerry::render
