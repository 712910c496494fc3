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

// Flux reads its policies from labels and annotations, in any letter case. `value` is in lower case.
bool has_flux_policy(const Json& object, std::string_view key, std::string_view value);
// Whether its policies say that an object is not to be changed once it exists.
bool is_only_created(const Json& object);

// The labels and annotations that a Kustomization or HelmRelease puts on its objects.
Json flux_metadata_options(const Json& object, const api::FieldPlace& spec);
// The patches and images of a Kustomization or a post-renderer, as fields of a kustomization.yaml.
Json kustomize_additions(const api::FieldPlace& from);
// All options of a Kustomization except those of its source.
Result<Json> flux_kustomization_options(const Json& object, const api::FieldPlace& spec);
// Checks the names of postBuild's variables, and removes the newlines from their values.
Result<Json> normalize_flux_variables(Json variables);

}  // namespace skerry::render
