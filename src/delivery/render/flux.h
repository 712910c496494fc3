// Rendering as Flux's kustomize-controller and helm-controller do it. gitops/flux writes the options, Recipe::flux:
//
//   both          sources, copy (flux_artifact.h); labels, annotations: for every object
//   Kustomization kustomize: what is added to the kustomization; ignoreMissingComponents; substitute: {name: text};
//                 cluster: the path is that of --gitops, from which the cluster's directory is found
//   HelmRelease   postRenderers: [{patches, images}]; valuesFiles, ignoreMissingValuesFiles; skipCRDs; skipHooks
#pragma once

#include "delivery/render/render.h"

namespace skerry::render {

// The recipe has Flux's options, or its path leads to a directory that `flux bootstrap` has made.
bool is_for_flux(const tree::Tree& files, const Recipe& recipe);
Result<Rendered> render_for_flux(const tree::Tree& files, const Recipe& recipe, const Cluster& cluster);

}  // namespace skerry::render
