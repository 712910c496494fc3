// The files that Flux's source-controller and source-watcher would hand to a Kustomization or HelmRelease.
#pragma once

#include "lib/json/json.h"
#include "lib/tree/tree.h"

namespace skerry::render {

// `options` is Recipe::flux, of which this reads:
//   sources: [{at, filter, ignore}]   where each is mounted; whether .sourceignore applies; more such patterns
//   copy: [{source, from, to, exclude, strategy}]   as in an ArtifactGenerator, with the index of a source
// Without `copy` the result is the first source.
Result<tree::Tree> flux_artifact(const tree::Tree& files, const Json& options);

}  // namespace skerry::render
