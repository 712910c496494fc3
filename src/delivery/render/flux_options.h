// Translates the fields of Flux's objects that affect a build into the options of flux.h. Pure.
#pragma once

#include <string>
#include <string_view>

#include "kube/api/ignored_fields.h"

namespace skerry::render {

// Copies a string unless it is empty.
void copy_text(Json& to, const char* field, const api::FieldPlace& from);
// Copies a list, keeping only the named members of its items.
Json copy_list(const api::FieldPlace& from, std::string_view members);

// The labels and annotations that a Kustomization or HelmRelease puts on its objects.
Json flux_metadata_options(const Json& object, const api::FieldPlace& spec);
// The patches and images of a Kustomization or a post-renderer, as fields of a kustomization.yaml.
Json kustomize_additions(const api::FieldPlace& from);
// All options of a Kustomization except those of its source.
Result<Json> flux_kustomization_options(const Json& object, const api::FieldPlace& spec);
// Checks the names of postBuild's variables, and removes the newlines from their values.
Result<Json> normalize_flux_variables(Json variables);

}  // namespace skerry::render
