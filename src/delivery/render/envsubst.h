// The variable substitution of Flux's postBuild, which is a part of the shell's parameter expansion.
//
//   ${a}  ${#a}  ${a:=text}  ${a:-text}  ${a^}  ${a^^}  ${a,}  ${a,,}  ${a:1}  ${a:1:2}
//   ${a#glob}  ${a##glob}  ${a%glob}  ${a%%glob}  ${a/x/y}  ${a//x/y}  ${a/#x/y}  ${a/%x/y}
//
// An unknown variable is empty, $$ is one $, and $a stays. As in Flux, :+ and :? mean the same as :=.
#pragma once

#include <string>
#include <string_view>

#include "lib/json/json.h"

namespace skerry::render {

// `variables` is a map of strings. Invalid for a malformed expression, or if the result is larger than 16 MiB.
Result<std::string> envsubst(std::string_view text, const Json& variables);

}  // namespace skerry::render
