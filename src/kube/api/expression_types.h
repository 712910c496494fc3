// What expressions see in a value that a Schema describes, of built-in and custom kinds alike.
#pragma once

#include <string>
#include <string_view>

#include "kube/api/schema.h"
#include "lib/cel/type.h"

namespace skerry::api {

// Null: expressions do not see such values. `names_only`: of the metadata of objects there are only name and
// generateName, as rules of custom kinds have it. Built-in kinds that hold themselves end in dyn.
cel::TypeRef type_of(const Schema& schema, bool names_only, const std::string& name = "self");

// Names of fields that are no names in expressions: "pod-cidr" is pod__dash__cidr. Empty: there is no way to write it.
std::string escape_field(std::string_view name);

}  // namespace skerry::api
