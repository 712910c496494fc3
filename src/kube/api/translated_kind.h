// What admission and the GitOps translator must agree on about the kinds of Flux and Argo CD.
#pragma once

#include <string>

#include "kube/api/object.h"

namespace skerry::api {

// On a CRD that the translator wrote: "DIGEST.GENERATION".
inline constexpr char kTranslatedKindLabel[] = "skerry.io/translated";

// False once somebody else has changed its spec, as the installation of the real controllers does.
inline bool is_translated_definition(const Meta& definition) {
  const std::string* mark = find_label(definition.labels, kTranslatedKindLabel);
  const int64_t written = definition.generation - (definition.deleting ? 1 : 0);  // deletion counts as a generation
  return mark != nullptr && mark->ends_with("." + std::to_string(written));
}

}  // namespace skerry::api
