// A change as fields with their values before and after, and the rule by which it is merged. Pure.
//
// Fields are those of server-side apply: a key of a map, an element of a list by its keys, or a value that is one
// piece. One rule serves the node, which lays changes over what it last heard, and the server, which writes them.
#pragma once

#include <string>
#include <vector>

#include "kube/api/apply/merge_type.h"
#include "kube/api/object.h"
#include "lib/json/json.h"

namespace skerry::onsite {

using Path = std::vector<std::string>;  // steps of api::FieldSet

struct Field {
  Path path;
  Json from, to;  // null: not there
};
using Fields = std::vector<Field>;

Fields fields_between(const api::MergeType& type, const Json& before, const Json& after);

// Whatever is there. False if an element on the way is not.
bool put_field(const api::MergeType& type, Json& object, const Field& field);

// All of them or none: a field is taken if it still has the value from which the change began, or has the new one
// already. Returns those that somebody else has changed; then `object` is as it was.
Fields merge_fields(const api::MergeType& type, Json& object, const Fields& fields);

bool leads_to(const Path& above, const Path& below);  // or is the same
std::string path_text(const Path& path);              // `.spec.containers[name="web"].image`
// `.spec.replicas: 2 -> 3, ...`, fit for a line on a terminal.
std::string fields_text(const Fields& fields);
// `.spec.replicas was changed meanwhile by "kubectl-scale"`: who owns them now. No values: a node reads it.
std::string conflict_text(const Fields& fields, const api::Object& object);

// Of a pod or its template: can whoever sets it gain nothing on the node by it? No admission is asked on site.
bool is_harmless(const Path& path);

}  // namespace skerry::onsite
