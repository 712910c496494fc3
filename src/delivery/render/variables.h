// ${variables}: replaced in the strings of what has been parsed, so that no value can become YAML.
//
//   ${a.b}           the member b of a; a key may itself have dots. An error if there is an `a` but no such member
//   ${a.b:=text}     `text` where there is none
//   ${a.b|string}    a string, even where a number would stay one
//   $${a.b}          the text "${a.b}"
//
// What begins with no variable's name, as a shell's ${HOME}, stays. What has been put in is not looked at again.
#pragma once

#include <set>
#include <string>
#include <vector>

#include "lib/json/json.h"

namespace skerry::render {

// A null value if there is none.
const Json& find_variable(const Json& variables, std::string_view name);
// Adds every name that stands in a ${...} in `value`.
void collect_variables(const Json& value, std::set<std::string>& names);

// A string that is one reference and nothing else becomes a number or a boolean if the kind's schema wants one there;
// without a schema, if the variable is one. Lists and maps are refused. Nothing is done to an object with the
// annotation skerry.io/substitute: disabled.
Status substitute_in_object(Json& object, const Json& variables);
// A warning for each ${...} that stays, but nearly names a variable.
std::vector<std::string> mistyped_variables(const Json& object, const Json& variables);
// In a chart's values such a string becomes whatever the variable is.
Status substitute_in_values(Json& values, const Json& variables);
// Makes of `values` what that turns back into them.
void escape_variables(Json& values, const Json& variables);
// For paths and names: each variable must be there, and be letters, digits, '-', '_' and inner dots.
Result<std::string> substitute_in_name(std::string_view text, const Json& variables);

}  // namespace skerry::render
