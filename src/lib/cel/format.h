// "%s is %.2f".format([...]) and what else turns values into the text of literals.
#pragma once

#include <string>
#include <string_view>

#include "lib/cel/value.h"

namespace skerry::cel {

Value format(Evaluation& e, const Value* args);  // the format and a list
std::string quote(std::string_view text);        // as a literal: "a\"b"

}  // namespace skerry::cel
