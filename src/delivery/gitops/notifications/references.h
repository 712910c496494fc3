// The lists by which an Alert or a Receiver selects other objects of Flux. Pure.
#pragma once

#include "kube/api/ignored_fields.h"
#include "kube/api/object.h"

namespace skerry::gitops::notifications {

// A holder that a tenant wrote selects nothing outside its own namespace.
bool refers_to(const Json& holder, const Json& references, const std::string& kind, const api::Meta& object);
void note_ignored_references(const Json& holder, const api::FieldPlace& references);

}  // namespace skerry::gitops::notifications
